\ir ../ede7155b/setup.sql
