/* Network names as Protovalidate defines them, which differs in details from JSON Schema's formats.
 * Each function takes linear time. */
#ifndef PROTOVALIDATE_ADDRESSES_H
#define PROTOVALIDATE_ADDRESSES_H

#include "base/slice.h"

bool pv_is_email(struct slice s); /* the HTML standard's "valid email address" */
bool pv_is_hostname(struct slice s);
bool pv_is_ip(struct slice s, int64_t version); /* 4, 6, or 0 for either */
/* `strict`: the bits after the prefix must be zero. */
bool pv_is_ip_prefix(struct slice s, int64_t version, bool strict);
bool pv_is_host_and_port(struct slice s, bool port_required);
/* RFC 3986, with the zones of RFC 6874. */
bool pv_is_uri(struct slice s, bool may_be_relative);

#endif
