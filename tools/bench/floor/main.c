#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/bench/floor/floor.h"

uint32_t self;
const char zeros[WRITERS_MAX * ENTRY_BYTES];

void require(bool holds, const char *what)
{
    if (holds)
        return;
    perror(what);
    exit(EXIT_FAILURE);
}

void spawn(void *(*body)(void *), void *arg)
{
    pthread_t thread;

    require(pthread_create(&thread, NULL, body, arg) == 0 && pthread_detach(thread) == 0, "thread");
}

void answer(uint32_t node, uint64_t session, size_t len)
{
    if (node == self)
        clients_reply(session);
    else
        links_put(node, MESSAGE_ANSWER, session, len);
}

int main(int argc, char **argv)
{
    self = argc == 5 + NODES ? (uint32_t)strtoul(argv[1], NULL, 10) : 0;
    if (self < 1 || self > NODES) {
        (void)fputs("usage: meridian-floor NODE LOG one|spread SQL_PORT PORT1 PORT2 PORT3\n",
                    stderr);
        return EXIT_FAILURE;
    }
    replication_open(argv[2]);
    links_open(argv + 5);
    clients_serve(argv[4], strcmp(argv[3], "spread") == 0);
}
