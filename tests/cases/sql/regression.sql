-- Aggregates of pairs.
select k, regr_count(y, x), regr_avgx(y, x), regr_avgy(y, x), regr_sxx(y, x), regr_syy(y, x), regr_sxy(y, x),
    covar_pop(y, x), covar_samp(y, x), corr(y, x), regr_slope(y, x), regr_intercept(y, x), regr_r2(y, x)
from (values (1, 1.5::float8, 1::float8), (1, 3.1, 2), (1, 4.7, 4), (1, 0.3, 7), (1, null, 5), (1, 5, null), (2, null, 1), (3, 1, 2),
    (4, 1, 2), (4, 1, 3), (5, 1, 2), (5, 3, 2), (6, 'inf', 1), (6, 1, 2), (7, 1, 'nan')) t(k, y, x) group by k order by k;
select regr_slope(i * i, i) over (order by i rows 1 preceding) from generate_series(1, 3) i;
select corr(x, x) from (values (1e308::float8), (1e308)) t(x);
