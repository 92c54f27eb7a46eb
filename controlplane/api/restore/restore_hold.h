/* The routes that show and end a hold (catalogue/restore/hold.h). */
#ifndef API_RESTORE_HOLD_H
#define API_RESTORE_HOLD_H

struct api_ctx;
void api_get_hold(struct api_ctx *x);
void api_end_hold(struct api_ctx *x);

#endif
