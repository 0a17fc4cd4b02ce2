#include "tools/meridiand/recover/display.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "recovery/salvage/export.h"

enum { MEMBERS_TEXT = PAXOS_MEMBERS_MAX * 12, FAR_BEHIND_S = 120, BACKUP_BEHIND_S = 10 };

void display_shell_word(const char *word)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                "0123456789_-+=.,:/@";

    if (word[0] != '\0' && word[strspn(word, plain)] == '\0') {
        (void)printf(" %s", word);
        return;
    }
    (void)fputs(" '", stdout);
    for (; *word != '\0'; word++)
        (void)(*word == '\'' ? fputs("'\\''", stdout) : putchar(*word));
    (void)putchar('\'');
}

/* Rounded down to whole microseconds, so that the times of a column have one width. */
static const char *time_text(tstamp ts, char out[static BACKUP_TIME_TEXT])
{
    return backup_time_text(ts - ts % NS_PER_US, out);
}

/* Reports. */

static const char *voters_text(const struct paxos_config *c, char out[static MEMBERS_TEXT])
{
    size_t len = 0;

    out[0] = '\0';
    for (size_t i = 0; i < c->n; i++)
        if (paxos_config_votes(c, c->members[i].node))
            len += (size_t)snprintf(out + len, MEMBERS_TEXT - len, "%s%" PRIu32, len > 0 ? "," : "",
                                    c->members[i].node);
    return out;
}

static void print_contents(const struct recover_report *r, struct key_span span)
{
    const char *first = span.start.len == 0 ? "the catalog" : NULL;
    size_t n_more = 0;

    for (size_t i = 0; i < r->tables.n; i++) {
        const struct recover_table *t = &r->tables.items[i];

        if (t->until != TSTAMP_MAX || !key_span_overlaps(t->span, span))
            continue;
        n_more += first != NULL;
        first = first != NULL ? first : t->name;
    }
    (void)fputs(first != NULL ? first : r->tables.n > 0 ? "no table" : "unknown", stdout);
    if (n_more > 0)
        (void)printf(" and %zu more table%s", n_more, n_more == 1 ? "" : "s");
}

/* Prints the holdings of one tablet, which begin at index i. Returns the index after them. */
static size_t print_replica(const struct recover_report *r, size_t i)
{
    struct recover_holding h = r->holdings.items[i];
    char voters[MEMBERS_TEXT], horizon[BACKUP_TIME_TEXT], safe[BACKUP_TIME_TEXT];

    for (i++; i < r->holdings.n && r->holdings.items[i].tablet == h.tablet; i++) {
        h.span.end = r->holdings.items[i].span.end;
        if (r->holdings.items[i].horizon > h.horizon)
            h.horizon = r->holdings.items[i].horizon;
    }
    (void)printf("%7" PRIu64 "  %-9s  %-29s  %-29s  ", h.tablet, voters_text(h.members, voters),
                 h.horizon > 0 ? time_text(h.horizon, horizon) : "the beginning",
                 time_text(h.safe, safe));
    print_contents(r, h.span);
    (void)puts(h.safe < h.applied ? " (a transaction is in doubt)" : "");
    return i;
}

void display_report(const struct recover_report *r)
{
    size_t n_replicas = 0;

    (void)printf("Node %" PRIu32 " of cluster \"%s\", id %s%s\n\n", r->node, r->cluster_name,
                 r->cluster_id[0] != '\0' ? r->cluster_id : "unknown",
                 r->barred ? ". This store is retired and cannot run again." : "");
    if (r->holdings.n > 0)
        (void)printf("%7s  %-9s  %-29s  %-29s  %s\n", "tablet", "voters", "history since",
                     "complete up to", "contents");
    for (size_t i = 0; i < r->holdings.n; n_replicas++)
        i = print_replica(r, i);
    (void)printf("%sReplicas with rows: %zu. Witnesses: %" PRIu32
                 ". Waiting for a snapshot: %" PRIu32 ".\n",
                 n_replicas > 0 ? "\n" : "", n_replicas, r->n_witnesses, r->n_incomplete);
}

/* Plans. */

static void print_limit(const struct recover_plan *plan)
{
    const struct recover_holding *h = plan->limit.holding;
    int64_t far_s = plan->method == RECOVER_BACKUP ? BACKUP_BEHIND_S : FAR_BEHIND_S;

    (void)printf("Limited by:  tablet %" PRIu64 " (%s%s) on node %" PRIu32 ", %s\n", h->tablet,
                 plan->limit.table != NULL ? "table " : "the catalog",
                 plan->limit.table != NULL ? plan->limit.table->name : "", plan->limit.node,
                 h->safe < plan->survivors_cut ? "which is older than that table"
                 : h->safe < h->applied        ? "where a transaction is in doubt"
                                               : "whose log ends there");
    if (plan->limit.table == NULL || plan->newest - plan->cut < far_s * NS_PER_S)
        return;
    (void)fputs("             For a newer cut without that table, compare the plan with --lose",
                stdout);
    display_shell_word(plan->limit.table->name);
    (void)putchar('\n');
}

static void print_cut(const struct recover_plan *plan)
{
    char text[BACKUP_TIME_TEXT];

    (void)printf("Cut:         %s", backup_time_text(plan->cut, text));
    if (plan->newest > plan->cut)
        (void)printf(", %.1f s before the survivors' newest log entry",
                     (double)(plan->newest - plan->cut) / NS_PER_S);
    (void)putchar('\n');
    if (plan->method == RECOVER_BACKUP) {
        if (plan->survivors_cut != 0 && plan->survivors_cut <= plan->cut)
            print_limit(plan);
        (void)puts("Method:      the last backup; the survivors have no newer consistent state");
    } else {
        print_limit(plan);
        if (plan->method == RECOVER_FULL)
            (void)puts("Method:      a full backup from the survivors");
        else
            (void)printf("Method:      the changes since the backup of %s\n",
                         time_text(plan->from, text));
    }
    (void)puts(
        "\nEvery transaction that committed up to the cut is kept. All later ones are lost,\n"
        "including any that only the lost nodes know of.");
}

static const char *fate_text(const struct recover_plan *plan, enum recover_fate fate)
{
    bool backed_up = plan->method == RECOVER_BACKUP;

    switch (fate) {
    case RECOVER_KEPT:
        return "kept";
    case RECOVER_GIVEN_UP:
        return "EMPTY (--lose)";
    case RECOVER_TOO_NEW:
        return "LOST: created later";
    case RECOVER_MISSING:
        return backed_up ? "as in the backup" : "no survivor has all of it";
    case RECOVER_NO_HISTORY:
        return backed_up ? "as in the backup" : "no history at that time";
    }
    return "";
}

/* The most that any store here has, row and index versions together. */
static enum status count_changes(const struct survivors *set, const struct recover_table *t,
                                 tstamp cut, uint64_t *out, struct err *err)
{
    const struct recover_piece piece = {.span = t->span, .from = cut, .to = RECORD_TS_MAX};
    enum status st = ST_OK;
    uint64_t n;

    *out = 0;
    for (size_t i = 0; i < set->n; i++) {
        if (set->stores[i] == NULL)
            continue;
        TRY(recover_count_versions(set->stores[i], &piece, &n, err));
        *out = n > *out ? n : *out;
    }
out:
    return st;
}

static int name_width(const struct recover_plan *plan)
{
    size_t width = strlen("table");

    for (size_t i = 0; i < plan->tables.n; i++)
        if (strlen(plan->tables.items[i].table->name) > width)
            width = strlen(plan->tables.items[i].table->name);
    return (int)width;
}

static enum status print_tables(const struct recover_plan *plan, const struct survivors *set,
                                struct err *err)
{
    int width = name_width(plan);
    enum status st = ST_OK;
    bool all_here = true;

    for (size_t i = 0; i < set->n; i++)
        all_here &= set->stores[i] != NULL;
    (void)printf("\n%-*s  %-19s  %12s  %s\n", width, "table", "at the cut", "lost changes",
                 "WITH (latest) restores");
    for (size_t i = 0; i < plan->tables.n; i++) {
        const struct recover_outcome *o = &plan->tables.items[i];
        char latest[BACKUP_TIME_TEXT], changes[24];
        uint64_t n;

        TRY(count_changes(set, o->table, plan->cut, &n, err));
        (void)snprintf(changes, sizeof changes, "%" PRIu64 "%s", n, all_here ? "" : "+");
        (void)printf("%-*s  %-19s  %12s  %s%s", width, o->table->name, fate_text(plan, o->fate),
                     changes, o->latest != 0 ? time_text(o->latest, latest) : "-",
                     o->latest != 0 && o->partial ? ", only in part" : "");
        if (o->newest != 0)
            (void)printf(" (partial: %s)", time_text(o->newest, latest));
        (void)putchar('\n');
    }
    (void)puts("\n\"Lost changes\" counts the row and index versions after the cut in the stores "
               "given here.");
out:
    return st;
}

/* The survivors' remains of a table may be a removed replica that is older than the backup. */
static void print_backed_up_tables(const struct recover_plan *plan)
{
    for (size_t i = 0; plan->backed_up_to != 0 && i < plan->tables.n; i++) {
        const struct recover_outcome *o = &plan->tables.items[i];

        if (o->fate == RECOVER_GIVEN_UP)
            (void)printf(
                "\n%s becomes empty, also on a standby. For its state in the last backup%s:"
                "\n  RESTORE TABLE ... AS OF SYSTEM TIME %" PRId64 " WITH (replace)\n",
                o->table->name,
                o->latest < plan->backed_up_to ? ",\nwhich is newer than the survivors'" : "",
                plan->backed_up_to);
    }
}

static bool stands_in_the_way(const struct recover_outcome *o)
{
    return o->fate == RECOVER_MISSING || o->fate == RECOVER_NO_HISTORY;
}

static void print_alternative(const struct recover_plan *plan)
{
    char text[BACKUP_TIME_TEXT];
    size_t n = 0;

    for (size_t i = 0; plan->survivors_cut > plan->cut && i < plan->tables.n; i++) {
        const struct recover_outcome *o = &plan->tables.items[i];

        if (stands_in_the_way(o))
            (void)printf("%s  %s: %s\n", n++ == 0 ? "\nThese tables prevent a newer cut:\n" : "",
                         o->table->name, fate_text(&(struct recover_plan){0}, o->fate));
    }
    if (n == 0)
        return;
    (void)printf("Add other survivors, if there are any. Or restore these tables empty, and all "
                 "others\nas of %s, by adding:\n ",
                 time_text(plan->survivors_cut, text));
    for (size_t i = 0; i < plan->tables.n; i++) {
        if (!stands_in_the_way(&plan->tables.items[i]))
            continue;
        (void)fputs(" --lose", stdout);
        display_shell_word(plan->tables.items[i].table->name);
    }
    (void)putchar('\n');
}

enum status display_plan(const struct recover_plan *plan, const struct survivors *set,
                         struct err *err)
{
    enum status st = ST_OK;

    (void)printf("Cluster:     \"%s\", id %s\nSurvivors:   node", plan->cluster_name,
                 plan->cluster_id);
    for (size_t i = 0; i < set->n; i++)
        (void)printf("%s %" PRIu32, i > 0 ? "," : set->n > 1 ? "s" : "", set->reports[i].node);
    (void)putchar('\n');
    if (plan->method != RECOVER_IMPOSSIBLE) {
        print_cut(plan);
        if (plan->tables.n > 0)
            TRY(print_tables(plan, set, err));
        print_backed_up_tables(plan);
    }
    print_alternative(plan);
out:
    return st;
}
