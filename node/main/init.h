/* `writ init --voters ID@HOST:PORT,... --out DIR`: a bundle for each of the first voters. */
#ifndef MAIN_INIT_H
#define MAIN_INIT_H

#include "base/err.h"
#include "link/identity.h"

/* "1@host:port,2@host:port": fills voter[*n], at most LINK_VOTERS_MAX. */
int init_voters(const char *text, struct link_voter voter[LINK_VOTERS_MAX], size_t *n,
                struct err *err);
enum { INIT_HOST_BYTES = 256 };
/* "a,b,::1": fills host[*n] with each as it is written in an address, such as [::1]. */
int init_hosts(const char *list, char host[LINK_VOTERS_MAX][INIT_HOST_BYTES], size_t *n,
               struct err *err);
/* argv[0] is the first argument. The process's exit status. */
int init_run(int argc, char **argv);

#endif
