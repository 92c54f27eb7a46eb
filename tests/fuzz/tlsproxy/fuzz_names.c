/* Rules for names and the subject of a certificate, both from strangers: the first line is rules,
 * the rest a Name in DER. What comes of them must be a name that others can be told. */
#include "policy/access/caller.h"
#include "policy/access/mapping.h"
#include "tlsproxy/subject.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice all = slice_of(data, size);
    const uint8_t *line = slice_find(all, '\n');
    struct mapping *m;
    struct err err;
    if (!line || mapping_new(&m, slice_of(data, (size_t)(line - data)), &err))
        return 0;
    const uint8_t *der = line + 1;
    X509_NAME *name = d2i_X509_NAME(NULL, &der, slice_end(all) - der);
    struct bytes subject = {0};
    char out[MAPPING_NAME_MAX + 1];
    if (name && subject_text(name, &subject) &&
        !mapping_apply(m, bytes_slice(&subject), out, &err) && !caller_principal_ok(slice_str(out)))
        abort();
    bytes_free(&subject);
    X509_NAME_free(name);
    mapping_free(m);
    return 0;
}
