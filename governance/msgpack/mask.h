/* Masks for MessagePack (base/mask_plan.h). */
#ifndef MSGPACK_MASK_H
#define MSGPACK_MASK_H

#include "base/mask_plan.h"

extern const struct mask_format msgpack_mask_format;

#endif
