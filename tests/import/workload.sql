-- Transfers, which keep the sum of the balances, and changes of file metadata and of `kinds`.
CREATE TABLE accounts (id int PRIMARY KEY, balance bigint NOT NULL);
CREATE TABLE folders (id int PRIMARY KEY);
CREATE TABLE files (
    id bigint AUTO_INCREMENT PRIMARY KEY, folder int NOT NULL,
    name varchar(40) COLLATE utf8mb4_bin NOT NULL, size bigint NOT NULL,
    changed timestamp(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6) ON UPDATE CURRENT_TIMESTAMP(6),
    UNIQUE (folder, name), FOREIGN KEY (folder) REFERENCES folders (id) ON DELETE CASCADE
);
INSERT INTO accounts SELECT seq, 100 FROM seq_1_to_100;
INSERT INTO folders SELECT seq FROM seq_0_to_9;
DELIMITER //
CREATE PROCEDURE work() SQL SECURITY INVOKER LOOP
    SET @a = 1 + floor(rand() * 100), @b = 1 + floor(rand() * 100), @f = floor(rand() * 10);
    START TRANSACTION;
    UPDATE accounts SET balance = balance - 7 WHERE id = @a;
    INSERT INTO files (folder, name, size) VALUES (@f, concat('f', @a), @b)
        ON DUPLICATE KEY UPDATE size = @b;
    UPDATE IGNORE files SET name = concat('f', @b) WHERE folder = @f ORDER BY id LIMIT 1;
    IF @a > 90 THEN
        DELETE FROM folders WHERE id = @f;
        INSERT INTO folders VALUES (@f);
    ELSEIF @a > 87 THEN
        UPDATE kinds SET d = rand(), f = rand(), t3 = sec_to_time(rand() * 1e6 - 5e5)
            WHERE id = @b % 5 + 1;
    END IF;
    UPDATE accounts SET balance = balance + 7 WHERE id = @b;
    COMMIT;
    DO sleep(0.05);
END LOOP//
DELIMITER ;
