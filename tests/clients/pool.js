// pool.js PORT: a pool of node-postgres, with more queries at once than it has connections, and arrays both ways.
const { Pool } = require('pg');

async function main() {
  const pool = new Pool({ host: '127.0.0.1', port: +process.argv[2], user: 'postgres', database: 'postgres', max: 4 });
  await pool.query('CREATE TABLE pooled (id int PRIMARY KEY, tags text[], grid int[][])');
  const ids = Array.from({ length: 40 }, (_, i) => i);
  await Promise.all(ids.map(i => pool.query('INSERT INTO pooled VALUES ($1, $2, $3)', [i, [`t${i % 3}`, 'a,b', null], [[i, 1], [2, 3]]])));
  const found = await pool.query('SELECT * FROM pooled WHERE id = ANY($1) AND tags && $2 ORDER BY id', [[3, 4, 99], ['t0']]);
  console.log(pool.totalCount, JSON.stringify(found.rows));
  await pool.query('DROP TABLE pooled');
  await pool.end();
}

main().catch(e => { console.log('failed', e.message); process.exit(1); });
