/* Masks for Avro (base/mask_plan.h). */
#ifndef AVRO_MASK_H
#define AVRO_MASK_H

#include "base/mask_plan.h"

extern const struct mask_format avro_mask_format;

#endif
