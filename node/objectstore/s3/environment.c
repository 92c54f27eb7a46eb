#include "objectstore/s3/credential_sources.h"

#include "base/mem.h"

#include <stdlib.h>
#include <string.h>

char *s3_variable(const char *name, const char *alternative)
{
    const char *const names[] = {name, alternative};
    for (size_t i = 0; i < 2 && names[i] != NULL; i++) {
        const char *v = getenv(names[i]);
        v = v != NULL ? v + strspn(v, " \t\r\n") : "";
        size_t n = strlen(v);
        while (n > 0 && strchr(" \t\r\n", v[n - 1]) != NULL)
            n--;
        if (n > 0)
            return mem_strndup(v, n);
    }
    return NULL;
}
