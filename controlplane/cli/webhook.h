/* writ webhook, and the webhook's part of writ describe. */
#ifndef CLI_WEBHOOK_H
#define CLI_WEBHOOK_H

struct cli;

int cli_describe_webhook(struct cli *c, const char *name);

struct cJSON;

/* Says on standard error which of the listed webhooks do not deliver, and why. */
void cli_tell_webhook_states(struct cli *c, const struct cJSON *webhooks);
/* Likewise for all that the caller may see. */
void cli_tell_all_webhook_states(struct cli *c);
/* Says on standard error how to remove the group that a deleted webhook leaves. */
void cli_tell_webhook_deleted(const char *name);
void cli_tell_pruned_webhooks(const struct cJSON *changes);

#endif
