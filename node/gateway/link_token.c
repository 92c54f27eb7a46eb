/* Reads the token of a setting link-token. Each read has a thread of its own: a command may take
 * long, and would keep the other users of libuv's pool waiting. */
#include "base/mem.h"
#include "gateway/thread.h"
#include "os/command.h"
#include "os/files.h"
#include "threads/thread.h"

#include <errno.h>
#include <stdatomic.h>
#include <sys/stat.h>

enum {
    TOKEN_COMMAND_MS = 30000,
    TOKEN_TEXT_MAX_BYTES = 64 << 10,
    TOKEN_CA_MAX_BYTES = 1 << 20,
};

struct link_token_read {
    struct gateway_thread *loop;
    const struct link_token_setting *setting;
    link_token_done *done;
    void *arg;
    pthread_t thread;
    bool has_thread;
    struct bytes token, ca;
    struct err err;
    int rc;
};

/* Opening a pipe could block forever. */
static int read_regular_file(const char *path, size_t most, struct bytes *out, struct err *err)
{
    struct stat st;
    if (stat(path, &st) != 0)
        return err_set(err, ERR_IO, "link-token: %s: %s", path, strerror(errno));
    if (!S_ISREG(st.st_mode) || st.st_size == 0)
        return err_set(err, ERR_IO, "link-token: %s is empty, or is not a regular file", path);
    return file_read_text(path, most, out, err);
}

static bool loop_is_stopping(void *arg)
{
    return atomic_load(&((struct gateway_thread *)arg)->is_stopping);
}

static void *read_token(void *arg)
{
    struct link_token_read *r = arg;
    const struct link_token_setting *s = r->setting;
    const struct secret_command command = {.text = s->command,
                                           .what = "the token command",
                                           .timeout_ms = TOKEN_COMMAND_MS,
                                           .output_max_bytes = TOKEN_TEXT_MAX_BYTES,
                                           .stopped = loop_is_stopping,
                                           .arg = r->loop};
    if (s->ca_file)
        r->rc = read_regular_file(s->ca_file, TOKEN_CA_MAX_BYTES, &r->ca, &r->err);
    if (r->rc == 0)
        r->rc = s->command ? secret_command_run(&command, &r->token, &r->err)
                           : read_regular_file(s->file, TOKEN_TEXT_MAX_BYTES, &r->token, &r->err);
    inbox_send(&r->loop->inbox, MESSAGE_LINK_TOKEN, 0, r);
    return NULL;
}

void link_token_read_start(struct gateway *g, const struct link_token_setting *setting,
                           link_token_done *done, void *arg)
{
    struct link_token_read *r = MEM_NEW(struct link_token_read);
    struct err err;
    *r = (struct link_token_read){
        .loop = thread_of(g), .setting = setting, .done = done, .arg = arg};
    r->loop->jobs_n++;
    r->has_thread = thread_start(&r->thread, "writ-link-token", read_token, r, &err) == 0;
    if (r->has_thread)
        return;
    r->err = err;
    r->rc = (int)err.code;
    inbox_send(&r->loop->inbox, MESSAGE_LINK_TOKEN, 0, r);
}

void link_token_read_finish(struct link_token_read *r)
{
    if (r->has_thread)
        pthread_join(r->thread, NULL);
    r->loop->jobs_n--;
    r->done(r->arg, &(struct link_token_text){r->rc ? &r->err : NULL, bytes_slice(&r->token),
                                              bytes_slice(&r->ca)});
    if (r->token.p)
        explicit_bzero(r->token.p, r->token.cap);
    bytes_free(&r->token);
    bytes_free(&r->ca);
    mem_free(r);
}
