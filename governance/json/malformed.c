/* Recognizes data that is often sent or saved by mistake instead of JSON. */
#include "json/internal.h"

#include "base/text_encoding.h"

#include <stdio.h>

const char *malformed_as(struct slice s, char text[160])
{
    static const struct {
        const char *start;
        size_t n;
        const char *what;
    } known[] = {
        {"\x1f\x8b", 2,
         "is compressed with gzip; the contract expects plain JSON (a client's compression.type "
         "compresses batches)"},
        {"\x28\xb5\x2f\xfd", 4,
         "is compressed with zstd; the contract expects plain JSON (a client's compression.type "
         "compresses batches)"},
        {"Obj\x01", 4, "is an Avro file, not JSON"},
        {"\xac\xed\0\x05", 4, "is a serialized Java object, not JSON"},
        {"<", 1, "begins with \"<\", as XML and HTML do; it is not JSON"},
    };
    if (s.n == 0)
        return "is empty, which is not valid JSON";
    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        if (s.n >= known[i].n && memcmp(s.p, known[i].start, known[i].n) == 0)
            return known[i].what;
    const char *encoding = text_marked_encoding(s);
    if (encoding != NULL && strcmp(encoding, "UTF-8") == 0)
        return "begins with a byte order mark, which JSON does not allow";
    if (encoding != NULL) {
        snprintf(text, 160, "is %s; JSON must be UTF-8", encoding);
        return text;
    }
    if (s.n < 5 || s.p[0] != 0)
        return NULL;
    unsigned id = (unsigned)s.p[1] << 24 | (unsigned)s.p[2] << 16 | (unsigned)s.p[3] << 8 | s.p[4];
    snprintf(text, 160,
             "begins with a zero byte and a schema id (%u), as serializers for a schema registry "
             "write it; the contract expects only the value",
             id);
    return text;
}
