/* Settings that name a file with a secret. The messages never contain the file's contents. */
#ifndef IDENTITY_SECRET_FILE_H
#define IDENTITY_SECRET_FILE_H

#include "formation/message.h"
#include "link/identity.h"

/* Copies the first line, without its end. */
int secret_file_line(const char *path, char *out, size_t size, struct err *err);
/* Derives the key from cluster-secret-file. */
int secret_file_key(const char *path, uint8_t key[FORMATION_KEY_BYTES], struct err *err);
/* Decodes admin-token-file into the secret of a bundle. */
int secret_file_admin_token(const char *path, uint8_t secret[32], struct err *err);
/* Puts only that token's digest into the bundle. */
int secret_file_admin_digest(const char *path, struct link_bundle *b, struct err *err);

#endif
