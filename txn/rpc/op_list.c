#include "txn/rpc/op_list.h"

#include "txn/rpc/op.h"

void op_lists_init(struct op_lists *all)
{
    for (size_t i = 0; i < OP_LISTS; i++)
        pthread_mutex_init(&all->lists[i].mu, NULL);
}

void op_lists_add(struct op_lists *all, struct op *op, bool claims)
{
    struct op_list *list = &all->lists[all->turn++ % OP_LISTS];

    all->n++;
    op->list = list;
    op->prev = NULL;
    pthread_mutex_lock(&list->mu);
    op->next = list->first;
    if (op->next != NULL)
        op->next->prev = op;
    list->first = op;
    if (claims)
        task_claim(&op->task);
    else
        task_kick(&op->task); /* under the lock: from here on it may end at any moment */
    pthread_mutex_unlock(&list->mu);
}

bool op_lists_remove(struct op_lists *all, struct op *op)
{
    struct op_list *list = op->list;

    pthread_mutex_lock(&list->mu);
    if (op->prev != NULL)
        op->prev->next = op->next;
    else
        list->first = op->next;
    if (op->next != NULL)
        op->next->prev = op->prev;
    pthread_mutex_unlock(&list->mu);
    return --all->n == 0;
}

void op_lists_kick(struct op_lists *all, struct alarm_round *round)
{
    for (struct op_list *list = all->lists; all->n > 0 && list < all->lists + OP_LISTS; list++) {
        pthread_mutex_lock(&list->mu);
        for (struct op *op = list->first; op != NULL; op = op->next)
            if (round == NULL || alarm_is_due(round, &op->alarm_mono))
                task_kick(&op->task);
        pthread_mutex_unlock(&list->mu);
    }
}

void op_lists_fini(struct op_lists *all)
{
    for (size_t i = 0; i < OP_LISTS; i++)
        pthread_mutex_destroy(&all->lists[i].mu);
}
