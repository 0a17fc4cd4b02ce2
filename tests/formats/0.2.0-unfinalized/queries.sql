\ir ../ede7155b/queries.sql
