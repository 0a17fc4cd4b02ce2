-- The database that shop.sql is a dump of. README.md has the command.
SET NAMES utf8mb4, sql_mode = 'ALLOW_INVALID_DATES', time_zone = '+02:00';

CREATE TABLE Users (
    id bigint unsigned NOT NULL AUTO_INCREMENT PRIMARY KEY,
    Email varchar(40) NOT NULL COMMENT 'the user''s login',
    name varchar(20) CHARACTER SET latin1 DEFAULT 'n/a',
    state enum('new', 'it''s ok') NOT NULL DEFAULT 'new',
    born date,
    seen datetime NOT NULL DEFAULT '0000-00-00 00:00:00',
    changed timestamp(3) NULL DEFAULT CURRENT_TIMESTAMP(3) ON UPDATE CURRENT_TIMESTAMP(3),
    UNIQUE KEY email (Email),
    KEY by_name (name(5), born DESC)
) CHARSET utf8mb4 AUTO_INCREMENT 100 COMMENT 'accounts';
INSERT INTO Users VALUES
    (1, 'Ann@example.com', 'Zoë €', 'new', '1990-02-28', '2024-02-29 23:59:59',
     '2024-01-01 02:00:00.120'),
    (2, 'bob@example.com', 'ZoÃ«', 'it''s ok', '0000-00-00', '0000-00-00 00:00:00', NULL),
    (3, '😀@example.com', NULL, 'new', NULL, '1000-01-01 00:00:00', '0000-00-00 00:00:00');

CREATE TABLE files (
    owner bigint unsigned NOT NULL,
    path varchar(100) COLLATE utf8mb4_bin NOT NULL,
    size int unsigned NOT NULL CHECK (size < 4294967295),
    kilobytes int AS (size DIV 1024) VIRTUAL,
    body text,
    PRIMARY KEY (owner, path),
    UNIQUE KEY body_start (body(8)),
    FULLTEXT KEY words (body),
    CONSTRAINT owned FOREIGN KEY (owner) REFERENCES Users (id) ON DELETE CASCADE
) CHARSET utf8mb4;
INSERT INTO files (owner, path, size, body) VALUES
    (1, '/a', 4294967294, 'tab\there\nline\r\\N \\. ''q'' "d" \Z; -- /* x */'),
    (1, '/A', 0, ''),
    (2, '/b', 2048, NULL);

CREATE TABLE kinds (
    t tinyint unsigned, s smallint unsigned, m mediumint, z int(5) zerofill, b bigint unsigned,
    d decimal(30, 10), f float, g double, bits bit(10) DEFAULT b'101', y year, span time(2),
    c char(4), bin binary(3), data blob, tags set('a', 'b'), doc json, place point, u uuid
);
INSERT INTO kinds VALUES
    (255, 65535, -8388608, 42, 18446744073709551615, -12345678901234567890.0123456789, 1.5,
     -1.7976931348623157e308, b'1000100111', 2155, '-838:59:58.99', 'ab', x'00ff', x'275c000a80',
     'a,b', '{"b": 1,  "a": [2]}', POINT(1, 2), '123e4567-e89b-12d3-a456-426614174000'),
    (0, 0, 0, 0, 0, 0, 1e-10, 0.1, 0, 0, '00:00:00', '', '', '', '', 'null', NULL, NULL);

CREATE TABLE unused (id int PRIMARY KEY);

CREATE VIEW big_files AS SELECT path FROM files WHERE size > 1000;
CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DISABLE DO DELETE FROM unused;
CREATE FUNCTION twice(n int) RETURNS int DETERMINISTIC RETURN 2 * n;
DELIMITER //
CREATE TRIGGER log_user AFTER DELETE ON Users FOR EACH ROW
BEGIN INSERT INTO unused VALUES (1); INSERT INTO unused VALUES (2); END//
CREATE PROCEDURE fill() BEGIN SELECT ';;'; INSERT INTO unused VALUES (3); END//
