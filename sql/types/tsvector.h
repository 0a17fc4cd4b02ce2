/*
 * tsvector.h - a document as its sorted lexemes, each with the positions where it occurs.
 *
 * A datum's bytes are stored in rows and keys, and sort as PostgreSQL sorts the values.
 * Pure functions; no threads.
 */
#ifndef MRD_SQL_TSVECTOR_H
#define MRD_SQL_TSVECTOR_H

#include "sql/types/datum.h"

enum {
    TS_WORD_MAX = 2047,          /* bytes of a lexeme */
    TS_TEXT_MAX = (1 << 20) - 1, /* bytes of all lexemes and positions of a value */
    TS_POSITION_MAX = 16383,     /* later words have this position too */
    TS_POSITIONS_MAX = 256,      /* of one lexeme */
    TS_WEIGHTS = 4
};

struct ts_position {
    uint16_t at;    /* from 1 on */
    uint8_t weight; /* 0 is D, 3 is A */
};

struct lexeme {
    struct bytes word;
    struct ts_position *positions; /* ascending; perhaps none */
    size_t n;
};

struct tsvector {
    struct lexeme *items;
    size_t n;
};

/* Words point into `stored`. The arrays are in mem, and the caller may change them. */
struct tsvector tsvector_open(struct bytes stored, struct arena *mem);
/* Sorts v and merges equal words, of which it keeps at most positions_max positions. 54000. */
enum status tsvector_make(struct tsvector v, size_t positions_max, struct arena *mem,
                          struct datum *out, struct err *err) MRD_CHECKED;
/* Returns the part of v that is this word, or that starts with it. */
struct tsvector tsvector_find(struct tsvector v, struct bytes word, bool prefix);

/* Returns -1 unless the letter is A to D, in either case. */
int ts_weight_of(int letter);
static inline char ts_weight_letter(unsigned weight)
{
    return (char)('D' - weight);
}

/* The text of a lexeme, as both tsvector and tsquery have it. */

/* Reads one that starts at *io_at. Without quotes it ends before white space or one of `ends`,
 * except that it may start with a colon. False: it is empty, or a quote or escape is unfinished. */
bool ts_word_read(struct bytes text, size_t *io_at, const char *ends, struct arena *mem,
                  struct bytes *out);
void ts_word_print(struct buf *out, struct bytes word);
/* 54000 */
enum status ts_word_check_length(struct bytes word, struct err *err) MRD_CHECKED;
/* Reads a lexeme and the zero after it from a binary form; sets r->bad if it is not valid. */
struct bytes ts_word_take(struct rd *r);

#endif
