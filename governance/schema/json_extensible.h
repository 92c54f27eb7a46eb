/* The lists of x-extensible-enum, for the modules above this one. */
#ifndef SCHEMA_JSON_EXTENSIBLE_H
#define SCHEMA_JSON_EXTENSIBLE_H

#include "json/extensible.h"

#endif
