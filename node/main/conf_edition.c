#include "main/conf_parts.h"

#include "policy/editions/edition.h"

int conf_parse_edition(const char *what, const char *text, int32_t *out, struct err *err)
{
    enum edition edition = EDITION_NONE;
    if (text && !edition_parse(slice_str(text), &edition))
        return err_set(err, ERR_INVALID, "%s must be " EDITION_CHOICES, what);
    if (out)
        *out = (int32_t)edition;
    return 0;
}

int conf_check_edition(const struct config *c, struct err *err)
{
    return *c->edition != '\0' ? conf_parse_edition("edition", c->edition, NULL, err) : 0;
}

int32_t conf_edition(const struct config *c)
{
    enum edition edition;
    return edition_parse(slice_str(c->edition), &edition) ? (int32_t)edition : 0;
}
