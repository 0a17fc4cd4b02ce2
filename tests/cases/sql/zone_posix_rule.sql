-- POSIX time zones with their own rule for daylight saving time.
select timestamptz '2024-03-20 12:00+00' at time zone 'CET-1CEST,M3.5.0,M10.5.0/3';
select timestamptz '2024-04-20 12:00+00' at time zone 'CET-1CEST,M3.5.0,M10.5.0/3';
select timestamptz '2024-04-20 12:00+00' at time zone 'aaa3bbb,j60,j300';
select timestamptz '2024-04-20 12:00+00' at time zone 'CET-1CEST,M13.5.0,M10.5.0';
