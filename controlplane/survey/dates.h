/* Tells the formats of dates and times apart. Internal to the module. */
#ifndef SURVEY_DATES_H
#define SURVEY_DATES_H

#include "base/json.h"

/* Fractions of a second and the spelling of a time zone make no difference, because one library
 * varies them. */
enum date_form {
    DATE_NONE,
    DATE_ISO,
    DATE_ISO_LOCAL,
    DATE_ISO_ZONED,
    DATE_SPACE_LOCAL,
    DATE_SPACE_ZONED,
    DATE_YEAR_FIRST,
    DATE_SLASHES,
    DATE_DOTS,
    DATE_HYPHENS,
    DATE_MONTH_NAME,
    DATE_SECONDS, /* this and the following are numbers */
    DATE_MILLISECONDS,
    DATE_MICROSECONDS,
    DATE_NANOSECONDS,
    DATE_FORMS,
};

enum date_form date_form_of(const struct json_doc *doc, uint32_t node);
const char *date_form_name(enum date_form form); /* has nothing of a value */

#endif
