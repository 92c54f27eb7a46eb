#include "policy/delivery/retry_readers.h"

/* Returns NAME for NAME-0, NAME-1 and so on, and SLICE_NULL for any other group. */
static struct slice without_number(struct slice group)
{
    size_t n = group.n;
    while (n > 0 && group.p[n - 1] >= '0' && group.p[n - 1] <= '9')
        n--;
    if (n == group.n || n < 2 || group.p[n - 1] != '-')
        return SLICE_NULL;
    return slice_of(group.p, n - 1);
}

struct slice retry_reader_name(const struct ladder_name *l, enum retry_reader reader,
                               char room[LADDER_NAME_SIZE])
{
    char group_room[LADDER_NAME_SIZE];
    if (reader == RETRY_READER_GROUP)
        return ladder_group(l, room);

    /* Spring also reads dead letters in a group of its own, but by default only to log them. */
    if (l->rung == LADDER_DEAD)
        return SLICE_NULL;
    struct ladder_name spring = {.topic = ladder_group(l, group_room), .group = l->group};
    if (reader == RETRY_READER_SPRING_NUMBERED)
        spring.topic = without_number(spring.topic);
    return spring.topic.p ? ladder_name_of(&spring, l->rung, room) : SLICE_NULL;
}
