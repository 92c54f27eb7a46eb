/* What the references of a JSON Schema mean, for the modules above this one. */
#ifndef SCHEMA_JSON_TARGETS_H
#define SCHEMA_JSON_TARGETS_H

#include "base/json_index.h"
#include "json/targets.h"

#endif
