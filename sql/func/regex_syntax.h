/*
 * regex_syntax.h - parses PostgreSQL's regular expressions and writes them out for PCRE2.
 *
 * The parser accepts the grammar of PostgreSQL's manual (9.7.3) and nothing else. The output is
 * generated from what was parsed: no part of a pattern is copied unread. So PCRE2's own constructs,
 * such as recursion, \K, \C and (*VERB), cannot reach the library.
 *
 * Pure functions; no threads.
 */
#ifndef MRD_SQL_REGEX_SYNTAX_H
#define MRD_SQL_REGEX_SYNTAX_H

#include "base/bytes.h"
#include "base/status.h"

enum {
    REGEX_NESTING_MAX = 200, /* of parentheses */
    REGEX_REPEAT_MAX = 255,  /* in {m,n}, as in PostgreSQL */
    REGEX_UNBOUNDED = -1     /* as the n of {m,n} */
};

enum regex_flag {
    REGEX_ANY_CASE = 1,
    REGEX_EXPANDED = 2,      /* white space and comments are ignored */
    REGEX_STOP_AT_LINES = 4, /* neither . nor [^...] matches a newline */
    REGEX_ANCHOR_LINES = 8,  /* ^ and $ also match at each line */
    REGEX_LITERAL = 16,      /* every character stands for itself */
    REGEX_BASIC = 32,        /* POSIX's two dialects */
    REGEX_EXTENDED = 64,
    REGEX_ASCII = 128 /* the collation knows no other letters, digits or spaces */
};

/* What the parser has found out about a pattern. */
struct regex_traits {
    uint32_t flags; /* the given ones, changed by the pattern's embedded options */
    uint32_t n_groups;
    bool has_backreference;
    bool greedy; /* it has an alternation, or a quantifier that prefers more */
    bool lazy;   /* it has a quantifier that prefers less */
    /* It has an alternation, a quantified group or a backreference. Without them, the first way
     * to match is also the one that PostgreSQL prefers. */
    bool branched;
};

enum regex_part_kind {
    REGEX_PLAIN, /* an atom without capturing groups and backreferences */
    REGEX_BACKREFERENCE,
    REGEX_GROUP, /* contains branches; the whole pattern is one */
    REGEX_BRANCH /* contains pieces, which are of the other kinds */
};

/* A piece prefers what its quantifier does, or else its atom. A group prefers more if it has
 * alternatives, and else what its first piece with a preference does. */
enum regex_preference { REGEX_INDIFFERENT, REGEX_PREFERS_MORE, REGEX_PREFERS_LESS };

/* A node of a pattern's outline. Those that it contains follow it. */
struct regex_part {
    enum regex_part_kind kind;
    size_t after;                /* the index of the first part that it does not contain */
    size_t begin, atom_end, end; /* in the outline's text; the quantifier follows the atom */
    int min, max;
    uint32_t number;                      /* of the group that it captures or refers to; or 0 */
    uint32_t groups_before, groups_after; /* how many groups open before it, and before its end */
    bool has_backreference;
    enum regex_preference preference, atom_preference; /* of a piece */
};

/* Applies one letter of a function's flags or of embedded options. False if it is none. */
bool regex_apply_flag(uint8_t letter, uint32_t *io_flags);

/* Appends the translation of a pattern, which must be valid UTF-8; 2201B if it is malformed. The
 * translation has a callout, (?C), in every repetition and list of alternatives, where a match
 * can be interrupted. Case and the meaning of ., ^ and $ are left to PCRE2's options. A
 * backreference that ignores case follows a callout whose string is its number. */
enum status regex_translate(struct bytes pattern, uint32_t flags, struct buf *out,
                            struct regex_traits *out_traits, struct err *err) MRD_CHECKED;
/* Writes another translation, and an array of its parts. There a backreference matches any text,
 * and the callouts outside lookarounds are (?C2). Both buffers must be empty. */
enum status regex_outline(struct bytes pattern, uint32_t flags, struct buf *out,
                          struct buf *out_parts, struct err *err) MRD_CHECKED;

#endif
