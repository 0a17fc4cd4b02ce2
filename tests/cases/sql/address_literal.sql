-- The server's address is compared with a literal as an address, not as a text.
SELECT inet_server_addr() = '127.0.0.1/32', '127.0.0.1/32' <> inet_server_addr(), inet_server_addr() > '9.0.0.0',
  inet_server_addr() BETWEEN '20.0.0.0' AND '127.0.0.2';
