#ifndef API_ACCEPTS_LOSS_H
#define API_ACCEPTS_LOSS_H

#include <stdbool.h>

struct api_ctx;

/* Does the query parameter `accept` list loses-records? For a guard that the catalogue does not
 * decide. Defined in elect.c. */
bool api_accepts_loss(struct api_ctx *x);

#endif
