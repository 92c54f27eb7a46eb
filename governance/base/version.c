#include "base/version.h"

const char writ_version[] = WRIT_VERSION;

/* The generated build_id.c overrides this. */
__attribute__((weak)) const char writ_build[] = "";
