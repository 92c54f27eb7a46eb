/* The HTTP request with which a link enters another Writ cluster through its admin listener. */
#ifndef GATEWAY_FOREIGN_UPGRADE_H
#define GATEWAY_FOREIGN_UPGRADE_H

#include "events/loop/io.h"

enum { UPGRADE_HEAD_MAX_BYTES = 8192 };

/* Zero-initialize it. */
struct foreign_upgrade {
    char head[UPGRADE_HEAD_MAX_BYTES + 1];
    size_t head_n;
    int32_t node;  /* that has accepted; -1 if a proxy has removed the field */
    char why[200]; /* it has failed */
};

enum upgrade_result { UPGRADE_INCOMPLETE, UPGRADE_ACCEPTED, UPGRADE_FAILED };

void foreign_upgrade_write(const struct foreign_broker *to, struct bytes *out);
/* Takes the next bytes of the response. Redirects are not followed. */
enum upgrade_result foreign_upgrade_read(struct foreign_upgrade *u, struct slice in);

#endif
