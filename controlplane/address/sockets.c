#include "address/sockets.h"

#include "base/log.h"

#include <stdatomic.h>

enum { ADMIN_EXCESS_PART = 32 };

static int64_t total_n = INT32_MAX, reserve_n[2];
static _Atomic int64_t used_n[2];

static int side_of(enum sockets_use use)
{
    return use == SOCKETS_KAFKA ? SOCKETS_KAFKA : SOCKETS_HTTP;
}

void sockets_share(uint64_t total, uint64_t kafka_reserve, uint64_t http_reserve)
{
    total_n = total < INT32_MAX ? (int64_t)total : INT32_MAX;
    reserve_n[SOCKETS_KAFKA] = (int64_t)kafka_reserve;
    reserve_n[SOCKETS_HTTP] = (int64_t)http_reserve;
}

int64_t sockets_spare(enum sockets_use use)
{
    int own = side_of(use);
    int64_t used = atomic_load(&used_n[own]), other = atomic_load(&used_n[!own]);
    int64_t most = total_n - (other > reserve_n[!own] ? other : reserve_n[!own]);
    if (use == SOCKETS_ADMIN)
        most += SOCKETS_HTTP_LEAST + total_n / ADMIN_EXCESS_PART;
    most = most > reserve_n[own] ? most : reserve_n[own];
    if (own == SOCKETS_HTTP && most < SOCKETS_HTTP_LEAST)
        most = SOCKETS_HTTP_LEAST;
    return most > used ? most - used : 0;
}

bool sockets_admit(enum sockets_use use, unsigned n)
{
    if (sockets_spare(use) >= n)
        return true;
    log_limit("address", "open files",
              "a new connection was closed because the process may open too few files",
              LOG_T("client", use == SOCKETS_KAFKA ? "Kafka" : "HTTP"), LOG_I("most", total_n),
              LOG_I("used_by_kafka", atomic_load(&used_n[SOCKETS_KAFKA])),
              LOG_I("used_by_http", atomic_load(&used_n[SOCKETS_HTTP])),
              LOG_T("do", "raise the limit (LimitNOFILE= of the unit, ulimit -n) and restart"));
    return false;
}

void sockets_count(enum sockets_use use, int delta)
{
    atomic_fetch_add(&used_n[side_of(use)], delta);
}
