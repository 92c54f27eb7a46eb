/* What a node keeps of its cluster, what `writ init` writes, and the two texts of a join. */
#include "base/codec.h"
#include "base/mem.h"
#include "identity/cluster_file.h"
#include "identity/identity.h"
#include "identity/join.h"
#include "main/conf.h"
#include "main/init.h"
#include "main/init_addresses.h"

#include <fcntl.h>
#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static char folder[] = "/tmp/writ-cluster-XXXXXX";
static int dir_fd;

static int open_folder(void **state)
{
    (void)state;
    assert_non_null(mkdtemp(folder));
    dir_fd = open(folder, O_RDONLY | O_DIRECTORY);
    return dir_fd < 0;
}

static int remove_folder(void **state)
{
    char command[100];
    (void)state;
    close(dir_fd);
    snprintf(command, sizeof command, "rm -rf %s", folder);
    return system(command);
}

static struct link_bundle *make(size_t n)
{
    struct link_voter voter[3] = {{.node_id = 1, .address = "127.0.0.1:1"},
                                  {.node_id = 2, .address = "127.0.0.1:2"},
                                  {.node_id = 7, .address = "127.0.0.1:3"}};
    struct link_bundle *b = mem_zalloc(n, sizeof *b);
    struct err err;
    assert_int_equal(link_bundles_make(voter, n, b, &err), 0);
    return b;
}

/* ---- Files ---- */

static void test_cluster_file(void **state)
{
    (void)state;
    struct link_bundle *b = make(3), *back = MEM_NEW(struct link_bundle);
    struct err err;
    struct stat st;
    bool found = true;
    assert_int_equal(cluster_file_load(dir_fd, back, &found, &err), 0);
    assert_false(found);
    assert_int_equal(cluster_file_store(dir_fd, &b[2], &err), 0);
    assert_int_equal(fstatat(dir_fd, CLUSTER_FILE, &st, 0), 0);
    assert_int_equal(st.st_mode & 0777, 0600); /* it has keys in it */
    assert_int_equal(cluster_file_load(dir_fd, back, &found, &err), 0);
    assert_true(found);
    assert_int_equal(back->identity.node_id, 7);
    assert_int_equal(back->raft_id, b[2].raft_id);
    assert_memory_equal(back->admin_sha256, b[0].admin_sha256, 32); /* shared by the first voters */
    assert_int_equal(back->voters_n, 3);

    int fd = openat(dir_fd, CLUSTER_FILE, O_WRONLY | O_TRUNC);
    assert_int_equal(write(fd, "{}", 2), 2);
    close(fd);
    assert_true(cluster_file_load(dir_fd, back, &found, &err) < 0);
    assert_non_null(strstr(err.msg, CLUSTER_FILE));
    assert_int_equal(unlinkat(dir_fd, CLUSTER_FILE, 0), 0);
    assert_int_equal(cluster_file_read("/nonexistent/b", back, &err), ERR_NOT_FOUND);
    mem_free(b);
    mem_free(back);
}

static void test_peers_file(void **state)
{
    (void)state;
    struct cluster_peers *p = MEM_NEW(struct cluster_peers), *back = MEM_NEW(struct cluster_peers);
    struct err err;
    p->n = 2;
    p->version = 77;
    for (int i = 0; i < 2; i++) {
        p->peer[i] = (struct cluster_peer){
            .node_id = i + 3, .incarnation = UINT64_MAX - (uint64_t)i, .raft_id = (uint64_t)i};
        snprintf(p->peer[i].address, sizeof p->peer[i].address, "[::1]:%d", 9000 + i);
        memset(p->peer[i].link_public, 0xa0 + i, LINK_KEY_BYTES);
        memset(p->peer[i].former, i, LINK_KEY_BYTES); /* the first has none */
    }
    peers_file_load(dir_fd, back);
    assert_int_equal(back->n, 0);
    assert_int_equal(peers_file_store(dir_fd, p, &err), 0);
    peers_file_load(dir_fd, back);
    assert_memory_equal(back, p, sizeof *p);

    /* A hint only: what cannot be read is no peers. */
    static const char *const bad[] = {"",
                                      "[",
                                      "{}",
                                      "[1]",
                                      "[{\"node\":0}]",
                                      ("[{\"node\":1,\"address\":\"a:1\",\"incarnation\":\"12\","
                                       "\"raft_id\":\"12\",\"link_key\":\"AA\"}]")};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_true(peers_read(slice_str(bad[i]), back, &err) < 0);
        assert_int_equal(back->n, 0);
    }
    mem_free(p);
    mem_free(back);
}

/* ---- writ init ---- */

static void test_voters(void **state)
{
    (void)state;
    static const struct {
        const char *text, *message;
    } bad[] = {
        {"", "empty"},
        {"1@a:1,2@b:1", "even number"},
        {"1", "not id@host"},
        {"0@a:1", "not id@host"},
        {"1@a:0", "not id@host"},
        {"1@a", "not id@host"},
        {"x@a:1", "not id@host"},
        {"1@0.0.0.0:1,2@a:2,3@a:3", "not an address at which the other nodes reach node 1"},
        {"1@a:1,2@[::]:2,3@a:3", "not an address at which the other nodes reach node 2"},
        {"1@a:1,2@a:2,3@a:3,4@a:4,5@a:5,6@a:6,7@a:7,8@a:8", "at most"},
    };
    struct link_voter v[LINK_VOTERS_MAX];
    struct err err;
    size_t n;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_int_equal(init_voters(bad[i].text, v, &n, &err), ERR_INVALID);
        if (!strstr(err.msg, bad[i].message))
            fail_msg("for \"%s\": %s", bad[i].text, err.msg);
    }
    assert_int_equal(init_voters("1@10.0.0.1:9292,2@[::1]:9,30@c.example:1", v, &n, &err), 0);
    assert_int_equal(n, 3);
    assert_int_equal(v[2].node_id, 30);
    assert_string_equal(v[1].address, "[::1]:9");
}

static void test_init(void **state)
{
    (void)state;
    char out[100], path[200];
    struct stat st;
    struct err err;
    struct link_bundle *b = MEM_NEW(struct link_bundle);
    snprintf(out, sizeof out, "%s/out", folder);
    char *argv[] = {"--voters", "1@127.0.0.1:1,2@127.0.0.1:2,3@127.0.0.1:3", "--out", out};
    assert_int_equal(init_run(4, argv), 0);
    for (int i = 1; i <= 3; i++) {
        snprintf(path, sizeof path, "%s/node-%d.bundle", out, i);
        assert_int_equal(stat(path, &st), 0);
        assert_int_equal(st.st_mode & 0777, 0600);
        assert_int_equal(cluster_file_read(path, b, &err), 0);
        assert_int_equal(b->identity.node_id, i);
        assert_int_equal(link_identity_check(&b->identity, &err), 0);
    }
    assert_int_equal(init_run(4, argv), 1); /* never over what is there */
    char *unknown[] = {"--voters", "1@a:1", "--outt", out};
    assert_int_equal(init_run(4, unknown), 2);
    assert_int_equal(init_run(2, argv), 2);
    mem_free(b);
}

/* ---- Which identity a start takes ---- */

static bool never(void *arg)
{
    (void)arg;
    return false;
}

static int accept_listeners(const void *settings, bool has_access_control, struct err *err)
{
    (void)settings, (void)has_access_control, (void)err;
    return 0;
}

static int no_production(const void *settings, struct link_production *out, struct err *err)
{
    (void)settings, (void)out, (void)err;
    return 0;
}

static int start_as(bool new_cluster, const char *data, const char *bundle, int64_t node,
                    struct folder *f, struct link_bundle *b, struct err *err)
{
    char path[4200];
    struct cluster_peers *peers = MEM_NEW(struct cluster_peers);
    struct identity_wants c = {.data = path,
                               .bundle = bundle,
                               .join = "",
                               .join_token = "",
                               .cluster_id = "",
                               .peer_listen = "",
                               .peer_advertise = "",
                               .log_name = "",
                               .node = node,
                               .new_cluster = new_cluster,
                               .check_closed = accept_listeners,
                               .choose_production = no_production};
    snprintf(path, sizeof path, "%s/%s", folder, data);
    memset(b, 0, sizeof *b);
    *f = (struct folder){.dir_fd = -1, .lock_fd = -1};
    int rc = identity_open(&c, f, b, peers, never, NULL, err);
    mem_free(peers);
    folder_close(f);
    return rc;
}

static int start(const char *data, const char *bundle, int64_t node, struct folder *f,
                 struct link_bundle *b, struct err *err)
{
    return start_as(false, data, bundle, node, f, b, err);
}

/* A node whose disk is lost must not take records beside its cluster. */
static void test_an_empty_folder_begins_nothing(void **state)
{
    (void)state;
    struct link_bundle *b = MEM_NEW(struct link_bundle);
    struct cluster_peers *peers = MEM_NEW(struct cluster_peers);
    struct folder f;
    struct err err;
    char path[200];
    snprintf(path, sizeof path, "%s/lost", folder);
    assert_int_equal(start("lost", "", 3, &f, b, &err), ERR_CONFLICT);
    assert_non_null(strstr(err.msg, "--new-cluster"));
    assert_non_null(strstr(err.msg, "writ node replace 3"));
    assert_int_equal(access(path, F_OK), -1); /* nothing was kept */
    assert_int_equal(start("lost", "/nonexistent", 3, &f, b, &err), ERR_NOT_FOUND);
    assert_non_null(strstr(err.msg, "writ node replace 3"));
    assert_int_equal(start_as(true, "lost", "", 3, &f, b, &err), 0);
    assert_int_equal(start("lost", "", 3, &f, b, &err), 0); /* it has begun */
    assert_int_equal(start("first-one", "", 1, &f, b, &err), 0);

    /* Its identity alone is gone: it had others. */
    snprintf(path, sizeof path, "%s/lost/" CLUSTER_FILE, folder);
    assert_int_equal(unlink(path), 0);
    peers->n = 1;
    peers->peer[0] = (struct cluster_peer){.node_id = 1, .incarnation = 1, .raft_id = 1};
    strcpy(peers->peer[0].address, "127.0.0.1:1");
    snprintf(path, sizeof path, "%s/lost", folder);
    int fd = open(path, O_RDONLY | O_DIRECTORY);
    assert_int_equal(peers_file_store(fd, peers, &err), 0);
    close(fd);
    assert_int_equal(start_as(true, "lost", "", 3, &f, b, &err), ERR_CORRUPT);
    assert_non_null(strstr(err.msg, CLUSTER_FILE));
    mem_free(b);
    mem_free(peers);
}

static void test_alone(void **state)
{
    (void)state;
    struct link_bundle *b = MEM_NEW(struct link_bundle), *again = MEM_NEW(struct link_bundle);
    struct folder f;
    struct err err;
    char token[LINK_TOKEN_TEXT_SIZE];
    assert_int_equal(start_as(true, "alone", "", 5, &f, b, &err), 0);
    assert_int_equal(b->identity.node_id, 5);
    assert_int_equal(b->voters_n, 1);
    assert_int_equal(b->raft_id, folder_raft_id(&f));
    assert_int_equal(b->identity.incarnation, folder_raft_id(&f));
    assert_false(b->has_secret);
    link_node_token(&b->identity, b->admin_sha256, token);
    assert_string_equal(f.token, token);
    assert_int_equal(start("alone", "", 0, &f, again, &err), 0); /* the number is known by now */
    assert_memory_equal(again, b, sizeof *b);
    for (int64_t other = 1; other <= 6; other += 5) {
        assert_int_equal(start("alone", "", other, &f, again, &err), ERR_CONFLICT);
        assert_non_null(strstr(err.msg, "belongs to node 5"));
    }
    assert_int_equal(start("first", "", 0, &f, b, &err), 0);
    assert_int_equal(b->identity.node_id, 1);
    mem_free(b);
    mem_free(again);
}

static void test_bundle(void **state)
{
    (void)state;
    struct link_bundle *made = make(3), *b = MEM_NEW(struct link_bundle);
    struct bytes text = {0};
    struct folder f, g;
    struct err err;
    char path[200];
    for (int i = 0; i < 3; i++) {
        snprintf(path, sizeof path, "%s/b%d", folder, i);
        bytes_clear(&text);
        link_bundle_write(&made[i], &text);
        assert_int_equal(small_file_store(AT_FDCWD, path, 0600, bytes_slice(&text), &err), 0);
    }
    snprintf(path, sizeof path, "%s/b2", folder);
    assert_int_equal(start("seven", path, 1, &f, b, &err), ERR_CONFLICT);
    assert_int_equal(start("seven", path, 0, &f, b, &err), 0);
    assert_int_equal(b->identity.node_id, 7);
    assert_int_equal(b->raft_id, made[2].raft_id);
    assert_string_not_equal(f.token, "");
    snprintf(path, sizeof path, "%s/b0", folder);
    assert_int_equal(start("one", path, 1, &g, b, &err), 0);
    assert_string_not_equal(f.token, g.token); /* each node has its own */

    /* A later start has it from the folder; another bundle does not change that. */
    assert_int_equal(start("seven", path, 7, &f, b, &err), 0);
    assert_int_equal(b->identity.node_id, 7);
    assert_int_equal(start("seven", "/nonexistent", 7, &f, b, &err),
                     0); /* deleted, as it should be */
    assert_int_equal(start("alone", "", 0, &f, b, &err), 0);
    assert_int_equal(start("alone", path, 0, &f, b, &err), ERR_CONFLICT);
    assert_non_null(strstr(err.msg, "use an empty directory"));
    assert_int_equal(start("new", "/nonexistent", 1, &f, b, &err), ERR_NOT_FOUND);
    assert_int_equal(start("new", path, 3, &f, b, &err), ERR_CONFLICT);
    bytes_free(&text);
    mem_free(made);
    mem_free(b);
}

/* ---- Joining ---- */

/* The cluster has only the secret's digest, with which nobody can join. */
static void check_proof(const struct link_token *t, const struct join_question *q)
{
    struct link_token stored = *t;
    struct bytes text = {0};
    uint8_t secret[32];
    struct err err;
    crypto_hash_sha256(stored.secret, t->secret, sizeof t->secret);
    join_question_write(t, q, &text);
    assert_int_equal(join_question_secret(bytes_slice(&text), stored.secret, secret, &err), 0);
    assert_memory_equal(secret, t->secret, sizeof secret);
    for (size_t n = 0; n < text.n; n += 7)
        assert_int_equal(join_question_secret(slice_of(text.p, n), stored.secret, secret, &err),
                         ERR_DENIED);
    bytes_clear(&text);
    join_question_write(&stored, q, &text);
    assert_int_equal(join_question_secret(bytes_slice(&text), stored.secret, secret, &err),
                     ERR_DENIED);
    bytes_free(&text);
}

struct join_case {
    struct link_token token;
    struct join_question question, question_back;
    struct join_answer answer, answer_back;
};

static void test_join(void **state)
{
    (void)state;
    struct join_case *j = MEM_NEW(struct join_case);
    struct link_bundle *b = make(1);
    struct link_identity *id = MEM_NEW(struct link_identity);
    struct bytes csr = {0}, cert = {0}, text = {0};
    struct err err;
    char token_id[24];
    strcpy(j->token.id, "AAAAAAAAAAAAAAAAAAAAAA");
    randombytes_buf(j->token.secret, sizeof j->token.secret);
    link_token_ca_digest(b->identity.ca_cert_pem, j->token.ca_digest);

    assert_int_equal(link_identity_request(id, &csr, &err), 0);
    memcpy(j->question.csr_pem, csr.p, csr.n);
    memcpy(j->question.link_public, id->link_public, LINK_KEY_BYTES);
    j->question.incarnation = j->question.raft_id = UINT64_C(0x7edcba9876543210);
    j->question.node_id = 4;
    strcpy(j->question.peer_address, "127.0.0.1:9292");
    join_question_write(&j->token, &j->question, &text);
    assert_null(memmem(text.p, text.n, j->token.secret, 32));
    assert_int_equal(join_question_token(bytes_slice(&text), token_id, &err), 0);
    assert_string_equal(token_id, j->token.id);
    assert_int_equal(join_question_read(&j->token, bytes_slice(&text), &j->question_back, &err), 0);
    assert_memory_equal(&j->question_back, &j->question, sizeof j->question);

    check_proof(&j->token, &j->question);

    /* Every byte counts: of the body by the MAC, of the rest by its form. */
    for (size_t i = 0; i < text.n; i += 7) {
        text.p[i] ^= 1;
        bool same_id = !join_question_token(bytes_slice(&text), token_id, &err) &&
                       !strcmp(token_id, j->token.id);
        assert_true(!same_id ||
                    join_question_read(&j->token, bytes_slice(&text), &j->question_back, &err) < 0);
        text.p[i] ^= 1;
    }
    j->token.secret[0] ^= 1;
    assert_int_equal(join_question_read(&j->token, bytes_slice(&text), &j->question_back, &err),
                     ERR_DENIED);
    j->token.secret[0] ^= 1;

    assert_int_equal(link_identity_sign(b->identity.ca_cert_pem, b->ca_key_pem,
                                        b->identity.cluster_id, 4, bytes_slice(&csr), &cert, &err),
                     0);
    strcpy(j->answer.cluster_id, b->identity.cluster_id);
    j->answer.node_id = 4;
    strcpy(j->answer.ca_cert_pem, b->identity.ca_cert_pem);
    memcpy(j->answer.cert_pem, cert.p, cert.n);
    j->answer.has_secret = true;
    randombytes_buf(j->answer.secret, sizeof j->answer.secret);
    j->answer.peers.n = 1;
    j->answer.peers.peer[0].node_id = 1;
    strcpy(j->answer.peers.peer[0].address, "127.0.0.1:1");
    bytes_clear(&text);
    join_answer_write(&j->token, &j->answer, &text);
    struct bytes hidden = {0};
    base64url_add(&hidden, slice_of(j->answer.secret, 32));
    assert_null(memmem(text.p, text.n, hidden.p, hidden.n)); /* sealed */
    assert_int_equal(join_answer_read(&j->token, bytes_slice(&text), &j->answer_back, &err), 0);
    assert_memory_equal(&j->answer_back, &j->answer, sizeof j->answer);

    /* Another token's holder, and another cluster's token. */
    j->token.secret[5] ^= 1;
    assert_int_equal(join_answer_read(&j->token, bytes_slice(&text), &j->answer_back, &err),
                     ERR_DENIED);
    j->token.secret[5] ^= 1;
    j->token.ca_digest[5] ^= 1;
    assert_int_equal(join_answer_read(&j->token, bytes_slice(&text), &j->answer_back, &err),
                     ERR_DENIED);
    assert_non_null(strstr(err.msg, "another cluster"));
    bytes_free(&hidden);
    bytes_free(&csr);
    bytes_free(&cert);
    bytes_free(&text);
    mem_free(id);
    mem_free(b);
    mem_free(j);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cluster_file), cmocka_unit_test(test_peers_file),
        cmocka_unit_test(test_voters),       cmocka_unit_test(test_init),
        cmocka_unit_test(test_alone),        cmocka_unit_test(test_an_empty_folder_begins_nothing),
        cmocka_unit_test(test_bundle),       cmocka_unit_test(test_join),
    };
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, open_folder, remove_folder);
}
