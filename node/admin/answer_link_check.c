/* Inspections of a link's source, which the gateway carries out. */
#include "admin/ask.h"
#include "mirror/migrate/inspect.h"

static void on_done(void *arg, const struct err *err)
{
    ask_done(arg, err);
}

static void inspect(struct ask *a, bool lists_acls, bool lists_histories)
{
    const struct admin_hooks *hooks = &a->config->hooks;
    const struct api_source *s = &a->question->source;
    struct inspect_request request = {s->document, s->secret, lists_acls,     &a->reply->body,
                                      on_done,     a,         lists_histories};
    hooks->inspect_source(hooks->arg, &request);
}

void answer_link_check(struct ask *a)
{
    inspect(a, false, false);
}

void answer_link_acls(struct ask *a)
{
    inspect(a, true, false);
}

void answer_link_histories(struct ask *a)
{
    inspect(a, false, true);
}
