/* The inventory of personal data. Internal to the module. */
#ifndef API_PERSONAL_H
#define API_PERSONAL_H

#include "api/internal.h"

void api_list_personal(struct api_ctx *x);

#endif
