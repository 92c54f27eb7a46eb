/* A broker with access control on, and clients with names: shared by the tests of who may do what.
 */
#ifndef TEST_GUARDED_H
#define TEST_GUARDED_H

#include "base/mem.h"
#include "catalogue/access/tokens.h"
#include "harness/client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { DENIED = WIRE_E_TOPIC_AUTHORIZATION_FAILED };

/* Documents in which ' stands for ". */
static inline void apply(struct world *w, const char *documents)
{
    char *text = mem_strndup(documents, strlen(documents));
    for (char *p = text; (p = strchr(p, '\'')) != NULL;)
        *p = '"';
    world_apply(w, text);
    mem_free(text);
}

static inline void change(struct world *w, struct request *r)
{
    r->now_ms = world_now_ms(w);
    struct result *out = world_request(w, r);
    if (out->code)
        fail_msg("%s", out->message);
    result_free(out);
    mem_free(out);
}

static inline void switch_access(struct world *w, bool on)
{
    struct request *r = request_new(REQUEST_ACCESS);
    r->access.enforce = on;
    change(w, r);
}

/* The topics shop.orders (with a quarantine and retries) and pay.cards have one record each. ada
 * and boss are administrators; "sam" is in the team shop. */
static inline struct world *open_guarded(void)
{
    struct world *w = world_new(&(struct world_options){.seed = 5});
    apply(w, "[{'kind':'Team','name':'shop','members':['sam']},{'kind':'Team','name':'pay'},"
             "{'kind':'Grant','name':'admins','principals':['ada','boss'],'role':'administrator'},"
             "{'kind':'Producer','name':'web','team':'shop','topics':['shop.*','pay.*'],"
             "'principals':['web']},"
             "{'kind':'Topic','name':'shop.orders','team':'shop','mode':'quarantine',"
             "'retry':['1s'],'value':{'format':'json','schema':{'type':'object'}}},"
             "{'kind':'Topic','name':'pay.cards','team':'pay','value':{'format':'bytes'}}]");
    uint64_t c = world_connect_as(w, (struct broker_visitor){.principal = SLICE_LIT("web")});
    assert_int_equal(client_produce_text(w, c, "shop.orders", 0, "{}").error, 0);
    assert_int_equal(client_produce_text(w, c, "shop.orders", 0, "1").error, 0);
    assert_int_equal(client_produce_text(w, c, "pay.cards", 0, "x").error, 0);
    switch_access(w, true);
    world_clear_rejections(w);
    return w;
}

/* By a Kafka listener. */
static inline uint64_t client_named(struct world *w, const char *principal)
{
    return world_connect_as(w, (struct broker_visitor){.principal = slice_str(principal)});
}

/* By the admin listener. */
static inline uint64_t command_of(struct world *w, struct caller caller, bool backs_up)
{
    return world_connect_as(w, (struct broker_visitor){.caller = &caller, .backs_up = backs_up});
}

static inline struct caller certified(const char *principal)
{
    struct caller c = {0};
    assert_true(caller_enter(&c, CALLER_CERTIFICATE, slice_str(principal)));
    return c;
}

/* Adds a named token, and returns whoever shows it. secret: makes it differ from others. */
static inline struct caller add_token(struct world *w, const char *name, const char *role,
                                      const char *topics, uint8_t secret)
{
    struct request *r = request_new(REQUEST_TOKEN_ADD);
    struct view_config *set = arena_zalloc(&r->arena, 3, sizeof *set);
    struct caller c = {0};
    assert_true(caller_enter(&c, CALLER_NAMED_TOKEN, slice_str(name)));
    (void)snprintf(c.token, sizeof c.token, "%s", name);
    memset(c.credential.sha256, secret, sizeof c.credential.sha256);
    set[0] = (struct view_config){SLICE_LIT(TOKEN_SET_PRINCIPAL), slice_str(name)};
    set[1] = (struct view_config){SLICE_LIT(TOKEN_SET_ROLE), slice_str(role)};
    set[2] = (struct view_config){SLICE_LIT(TOKEN_SET_TOPICS), slice_str(topics)};
    r->name = slice_str(name);
    r->token.config = set;
    r->token.config_n = 3;
    r->token.digest =
        arena_copy(&r->arena, slice_of(c.credential.sha256, sizeof c.credential.sha256));
    change(w, r);
    return c;
}

static inline int16_t fetch_error(struct world *w, uint64_t c, const char *topic)
{
    struct client_fetch f = {.max_wait_ms = 1, .leader_epoch = -1};
    return client_fetch(w, c, topic, 0, &f)->responses->partitions->error_code;
}

static inline int16_t metadata_error(struct world *w, uint64_t c, const char *topic)
{
    struct wire_metadata_request req = wire_metadata_request_default;
    struct wire_metadata_request_topic t = wire_metadata_request_topic_default;
    t.name = slice_str(topic);
    req.topics = &t;
    req.topics_n = 1;
    const struct wire_metadata_response *r = world_call(w, c, WIRE_METADATA, 12, &req);
    return r->topics[0].error_code;
}

#endif
