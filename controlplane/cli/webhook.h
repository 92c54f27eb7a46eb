/* writ webhook, and the webhook's part of writ describe. */
#ifndef CLI_WEBHOOK_H
#define CLI_WEBHOOK_H

struct cli;

int cli_describe_webhook(struct cli *c, const char *name);
int cli_webhook_secret(struct cli *c);
int cli_webhook_test(struct cli *c);
int cli_webhook_resume(struct cli *c);

#endif
