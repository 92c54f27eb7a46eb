/* The program that describes a pydantic model for schema/pydantic.h. */
#ifndef DRAFT_PYDANTIC_H
#define DRAFT_PYDANTIC_H

#include "base/slice.h"

/* A Python program. With the arguments FILE and CLASS, it prints the schema of that model, with
 * what pydantic's own schemas leave out. It reads the contract to update, if any, from its input.
 */
struct slice draft_pydantic_program(void);

#endif
