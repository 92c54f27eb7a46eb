/* The state that the files inspect*.c share. Each part asks in one step and reads in the next. */
#ifndef MIRROR_INSPECTION_H
#define MIRROR_INSPECTION_H

#include "mirror/migrate/acls.h"
#include "mirror/migrate/inspect.h"
#include "mirror/migrate/registry_client.h"
#include "wire/api.h"
#include "wire/error.h"

/* Replies, each with the name of what it is about. */
struct inspection_replies {
    struct inspection_reply {
        struct slice name;
        const struct task_reply *reply;
    } * item;
    size_t n;
};

struct inspection {
    struct inspection **slot;
    struct inspect_request request;
    struct document *document;
    const struct link_document *link;
    const struct view *view; /* a reference */
    struct task task;
    struct gateway_timer timeout;
    struct findings findings;

    struct slice cluster_id;
    struct task_reply *metadata, *named_topics, *acls, *users, *quotas;
    struct registry_client registry;
    struct registry_reply *subjects; /* NULL: they were not asked for */
    struct registry_reply **same_id; /* for each schema here; may be NULL */
    size_t same_ids_n;               /* that were asked for */
    int64_t same_ids_until_ms;
    task_step *after_registry;
    struct inspection_replies settings, local_ends, groups, histories, coordinators, nodes;
    struct start_check *start;
    int32_t topics_n; /* that are selected; -1: unknown */
    struct converted_acl *grant;
    size_t grants_n;
};

/* The response, or NULL after the problem has become an error. */
static inline void *inspection_response(struct inspection *x, const struct task_reply *reply)
{
    if (reply->problem)
        findings_add(&x->findings, FINDING_ERROR, reply->problem->code, reply->problem->detail);
    return reply->response;
}

/* Adds a Kafka error other than 0, as mirror_problem_of_error describes it. */
static inline void inspection_add_error(struct inspection *x, int16_t error, const char *operation,
                                        const char *type, struct slice name)
{
    struct mirror_problem p;
    if (error == 0)
        return;
    mirror_problem_of_error(&p, error, operation, type, name);
    findings_add(&x->findings, call_error_is_temporary(error) ? FINDING_WARNING : FINDING_ERROR,
                 p.code, p.detail);
}

/* inspect_topics.c */
void inspect_ask_topics(struct inspection *x, const struct wire_metadata_response *metadata);
void inspect_read_topics(struct inspection *x);

/* inspect_selection.c. The second takes a step of its own, after the coordinators are known. */
void inspect_excluded(struct inspection *x, const struct wire_metadata_response *metadata);
void inspect_start_time(struct inspection *x, task_step *done);

/* inspect_site.c */
void inspect_ask_site(struct inspection *x, const struct wire_metadata_response *metadata);
void inspect_read_site(struct inspection *x);

/* inspect_histories.c */
void inspect_ask_histories(struct inspection *x, const struct wire_metadata_response *metadata);
void inspect_write_histories(struct inspection *x, struct json_writer *w);

/* inspect_rules.c */
void inspect_ask_registry(struct inspection *x, task_step *next);
void inspect_read_registry(struct inspection *x);
void inspect_read_quotas(struct inspection *x);
void inspect_followed_acls(struct inspection *x, const struct wire_describe_acls_response *r);

/* inspect_subjects.c */
void inspect_write_subjects(struct inspection *x,
                            struct json_writer *w); /* a member of LinkCheck */

/* inspect_acls.c */
void inspect_ask_acls(struct inspection *x);
void inspect_read_acls(struct inspection *x);
void inspect_write_acls(struct inspection *x, struct json_writer *w); /* members of LinkAcls */

#endif
