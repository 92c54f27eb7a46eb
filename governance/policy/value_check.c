/* What the checks of all kinds of document share. */
#include "policy/parse.h"

#include <stdio.h>

void parse_invalid(struct parse *p, const char *pointer, const char *what)
{
    document_errors_add(p->errors, VIOLATION_VALUE_INVALID, pointer, "%s", what);
}

void check_each(struct parse *p, const char *pointer, const struct name_list *list,
                bool (*is_valid)(struct slice item), const char *why)
{
    for (size_t i = 0; i < list->n; i++) {
        char at[POINTER_MAX];
        (void)snprintf(at, sizeof at, "%s/%zu", pointer, i);
        if (!is_valid(list->item[i]))
            document_errors_add(p->errors, VIOLATION_VALUE_INVALID, at, "%s", why);
    }
}

bool field_name_valid(struct slice s)
{
    for (size_t i = 0; i < s.n; i++) {
        uint8_t c = s.p[i];
        if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
              c == '.' || c == '_' || c == '-'))
            return false;
    }
    return s.n > 0 && !slice_eq_str(s, ".") && !slice_eq_str(s, "..");
}
