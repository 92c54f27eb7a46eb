/* The environment variables of the AWS tools. */
#ifndef S3_ENVIRONMENT_H
#define S3_ENVIRONMENT_H

/* A copy of the variable or else of its alternative (may be NULL), for mem_free. NULL if neither
 * has a value. White space is trimmed, because a secret from a file often ends in a newline. */
char *s3_variable(const char *name, const char *alternative);

#endif
