-- Encodings and normal forms.
SELECT convert_to('grüß €', 'LATIN9'), convert_from('\xe4f6', 'iso-8859-1'), convert('\xe4', 'LATIN1', 'UTF8');
SELECT convert_to('мир', 'KOI8R'), convert('\xcdc9d2', 'koi8-r', 'WIN1251'), convert_to('日本', 'SJIS'), convert_to('', 'EUC_JP');
SELECT convert_to('€', 'LATIN1');
SELECT convert_from('\xff', 'UTF8');
SELECT convert_from('\x00', 'LATIN1');
SELECT convert_from('\xa4', 'EUC_JP');
SELECT convert_to('a', 'none');
SELECT convert_to('ä', 'SQL_ASCII'), convert_from('\x61', 'SQL_ASCII');
SELECT to_ascii('Karel');
SELECT normalize(U&'a\0308') = U&'\00E4', length(normalize(U&'\00E4', NFD)), normalize(U&'\FB01\2460', NFKC), normalize('', NFKD);
SELECT U&'\00E4' IS NORMALIZED, U&'\00E4' IS NFD NORMALIZED, U&'\FB01' IS NOT NFKC NORMALIZED, NULL IS NORMALIZED;
SELECT "normalize"('a', 'none');
SELECT 'a' IS NONE NORMALIZED;
CREATE VIEW normalized AS SELECT normalize(s, NFD) IS NFD NORMALIZED AS normalized FROM (VALUES ('ä')) v (s);
SELECT normalized FROM normalized;
DROP VIEW normalized;
SELECT timeofday() ~ '^\w{3} \w{3} \d\d \d\d:\d\d:\d\d\.\d{6} \d{4} \w+$';
