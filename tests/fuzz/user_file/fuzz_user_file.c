/* The files of writ user import. Whatever is accepted must be acceptable to the catalogue. */
#include "base/check.h"
#include "cli/access/user_file.h"
#include "policy/access/caller.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct user_list list = {0};
    (void)user_list_read(&list, "input", slice_of(data, size), NULL);
    for (size_t i = 0; i < list.n; i++) {
        ASSERT(caller_name_ok(list.user[i]->name));
        for (enum scram_hash hash = SCRAM_SHA_256; hash <= SCRAM_SHA_512; hash++) {
            const struct user_credential *c = &list.user[i]->credential[hash];
            ASSERT(!c->is_set || c->password.n > 0 ||
                   (c->keys.salt_n > 0 && c->keys.iterations >= SCRAM_ITERATIONS_MIN));
        }
    }
    user_list_free(&list);
    return 0;
}
