/* HTTP fields whose value is a list (RFC 9110, 5.6.1), such as Accept and Prefer. */
#ifndef EVENTS_HTTP_FIELD_LIST_H
#define EVENTS_HTTP_FIELD_LIST_H

#include "base/http_message.h"

/* Removes the text up to the first separator outside quotes, and returns it without white space. */
struct slice field_list_take(struct slice *list, char separator);
/* Whether any field of this name has the element, in either case, with a weight other than 0. */
bool field_list_wants(const struct http_field *field, size_t n, const char *lower_name,
                      const char *element);
/* Whether the fields want the element, and give `other` no higher weight. */
bool field_list_prefers(const struct http_field *field, size_t n, const char *lower_name,
                        const char *element, const char *other);

#endif
