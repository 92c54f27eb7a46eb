/* Messages between the data thread and the network threads. Unlike threads/inbox, the receiver
 * collects them in its own turn, so a post needs a system call only if the receiver sleeps. Credits
 * and the limits on unsent responses bound their number. */
#ifndef NET_MAILBOX_H
#define NET_MAILBOX_H

#include "net/conn.h"

#include <pthread.h>

enum mail_kind {
    /* To a network thread, about one connection */
    MAIL_ADOPT,  /* socket_half */
    MAIL_SEND,   /* part */
    MAIL_CLOSE,  /* after what is queued */
    MAIL_KILL,   /* at once */
    MAIL_CREDIT, /* it may be read again */
    MAIL_WARMED,
    /* To all network threads */
    MAIL_CLOSE_READERS, /* part.buf is the path, below part.position */
    MAIL_BUDGET,
    MAIL_PAUSE,
    MAIL_UNPAUSE,
    MAIL_HALT,
    MAIL_STOP,
    /* To the data thread, about one connection */
    MAIL_ARRIVAL, /* arrival */
    MAIL_WRITTEN, /* its unsent bytes have decreased */
    MAIL_WARM,    /* part, cold_ns */
    MAIL_FOLLOW,  /* part */
    MAIL_IDLE,
    MAIL_RECEIVING,
    MAIL_HANGUP, /* the peer has closed, and input may be unread */
    MAIL_EOF,    /* all input has been passed on */
    MAIL_ENDED,  /* why; the last message of a connection */
    /* To the data thread */
    MAIL_READERS_CLOSED,
    MAIL_DRAINED, /* after MAIL_HALT: nothing is left to send */
};

/* A complete frame, or the start of a large one that needs the lane (fair_is_feared). */
struct arrival {
    struct buf *frame;         /* owned; NULL for a start */
    struct batch_notes *notes; /* of the frame; owned, or NULL */
    uint32_t size;             /* of a start */
    int16_t api_key;           /* of a start; -1: not known yet */
};

/* The receiver owns what a message refers to. */
struct mail {
    enum mail_kind kind;
    uint64_t conn;
    struct out_part part;
    union {
        struct arrival arrival;
        struct conn *socket_half;
        const char *why;
        uint64_t cold_ns;
    };
};

struct mail_list {
    struct mail *v;
    size_t n, cap;
};

struct mailbox {
    pthread_mutex_t lock;
    struct mail_list posted; /* under the lock */
    struct mail_list taken;  /* the receiver's */
    atomic_bool has_mail, asleep;
    int fd; /* an eventfd */
    uv_poll_t poll;
};

void arrival_release(struct arrival a);
/* Appends a message, whose other members are zero. The pointer is valid until the next call. */
struct mail *mail_add(struct mail_list *l, enum mail_kind kind, uint64_t conn);

/* False if the kernel has no descriptor for it. */
bool mailbox_init(struct mailbox *b, uv_loop_t *loop);
/* Any thread. Empties the list. Somebody must call mailbox_wake afterwards. */
void mailbox_post(struct mailbox *b, struct mail_list *l);
/* Any thread. Returns true if it has woken the receiver. */
bool mailbox_wake(struct mailbox *b);
/* The receiver: all messages so far, valid until the next call. */
const struct mail_list *mailbox_take(struct mailbox *b);
/* The receiver, before it polls. False if messages are waiting, so that it must not sleep. */
bool mailbox_sleep(struct mailbox *b);
/* After `poll` has been closed and all senders have ended. */
void mailbox_free(struct mailbox *b);

#endif
