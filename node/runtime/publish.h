/* Adds the accounts of other threads to what the node reports: usage by team, and full limits. */
#ifndef RUNTIME_PUBLISH_H
#define RUNTIME_PUBLISH_H

struct account;
struct runtime;

enum { RUNTIME_PUBLISH_MS = 1000 };

/* Copies the account's figures, which replace its previous ones. Call it every RUNTIME_PUBLISH_MS
 * on the thread that owns the account. The account need not know the teams of its holders. */
void runtime_publish_account(struct runtime *rt, struct account *a);

#endif
