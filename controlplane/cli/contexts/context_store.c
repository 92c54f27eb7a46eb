#include "cli/contexts/context_store.h"

#include "cli/internal.h"
#include "os/files.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SETTINGS_MAX_BYTES = 16 * 1024 };

static const char settings_file[] = "context.json", current_file[] = "current-context";

/* The member of the settings with each file's path, and the name of the context's own copy. */
static const struct {
    const char *member, *copy;
} context_files[CONTEXT_FILES_N] = {
    [CONTEXT_TOKEN] = {"token_file", "token"},
    [CONTEXT_AUTHORITY] = {"ca", "ca.pem"},
    [CONTEXT_CERTIFICATE] = {"client_certificate", "client-certificate"},
    [CONTEXT_KEY_PASSWORD] = {"client_key_password_file", "client-key-password"},
};

const char *context_store_path(struct bytes *out, const char *file)
{
    const char *base = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");
    if (base != NULL && base[0] != '\0')
        bytes_printf(out, "%s/writ/%s", base, file);
    else
        bytes_printf(out, "%s/.config/writ/%s", home != NULL ? home : "", file);
    return bytes_cstr(out);
}

static const char *directory_of(struct bytes *out, const char *name)
{
    (void)context_store_path(out, "contexts/");
    bytes_add_str(out, name);
    return bytes_cstr(out);
}

static int path_failed(const char *path, struct err *err)
{
    return err_set(err, ERR_IO, "%s: %s", path, strerror(errno));
}

int context_store_check_name(const char *name, struct err *err)
{
    bool valid = isalnum((unsigned char)name[0]) && strlen(name) < CONTEXT_NAME_BYTES;
    for (const char *p = name; valid && *p != '\0'; p++)
        valid = isalnum((unsigned char)*p) || strchr("._-", *p) != NULL;
    return valid ? 0
                 : err_set(err, ERR_INVALID,
                           "the name of a context begins with a letter or a digit, and has at most "
                           "%d letters, digits, dots, dashes and underscores",
                           CONTEXT_NAME_BYTES - 1);
}

/* ---- Reading ---- */

int context_store_current(char name[CONTEXT_NAME_BYTES], struct err *err)
{
    struct bytes path = {0}, text = {0};
    int rc = 0;
    name[0] = '\0';
    if (access(context_store_path(&path, current_file), F_OK) == 0)
        rc = file_read_text(bytes_cstr(&path), SETTINGS_MAX_BYTES, &text, err);
    while (text.n > 0 && isspace(text.p[text.n - 1]))
        text.n--;
    if (rc == 0 && text.n > 0 && context_store_check_name(bytes_cstr(&text), err) != 0)
        rc = err_wrap(err, "%s", bytes_cstr(&path));
    if (rc == 0)
        (void)snprintf(name, CONTEXT_NAME_BYTES, "%s", bytes_cstr(&text));
    bytes_free(&text);
    bytes_free(&path);
    return rc;
}

bool context_store_has(const char *name)
{
    struct bytes path = {0};
    struct err err;
    bool has =
        context_store_check_name(name, &err) == 0 && access(directory_of(&path, name), F_OK) == 0;
    bytes_free(&path);
    return has;
}

static int unknown_context(const char *name, struct err *err)
{
    return err_set(err, ERR_NOT_FOUND, "there is no context \"%.80s\"; writ context lists them",
                   name);
}

/* A relative path is relative to `directory`, unless that is NULL. False: it is too long. */
static bool take_member(char out[CONTEXT_PATH_BYTES], const char *text, const char *directory)
{
    bool relative = directory != NULL && text[0] != '\0' && text[0] != '/';
    return snprintf(out, CONTEXT_PATH_BYTES, "%s%s%s", relative ? directory : "",
                    relative ? "/" : "", text) < CONTEXT_PATH_BYTES;
}

static bool parse_settings(struct bytes *text, const char *directory, struct context *out)
{
    cJSON *json = cJSON_ParseWithLengthOpts(bytes_cstr(text), text->n + 1, NULL, 1);
    bool valid = take_member(out->server, answer_text(json, "server"), NULL) &&
                 take_member(out->data, answer_text(json, "data"), directory);
    for (size_t i = 0; valid && i < CONTEXT_FILES_N; i++)
        valid = take_member(out->file[i], answer_text(json, context_files[i].member), directory);
    cJSON_Delete(json);
    return valid && (out->server[0] == '\0') != (out->data[0] == '\0');
}

int context_store_read(const char *name, struct context *out, struct err *err)
{
    struct bytes directory = {0}, path = {0}, text = {0};
    *out = (struct context){0};
    if (!context_store_has(name))
        return unknown_context(name, err);
    (void)snprintf(out->name, sizeof out->name, "%s", name);
    bytes_printf(&path, "%s/%s", directory_of(&directory, name), settings_file);
    int rc = file_read_text(bytes_cstr(&path), SETTINGS_MAX_BYTES, &text, err);
    if (rc == 0 && !parse_settings(&text, bytes_cstr(&directory), out))
        rc = err_set(err, ERR_CORRUPT, "%s is damaged; run writ context add %s --replace",
                     bytes_cstr(&path), name);
    bytes_free(&text);
    bytes_free(&path);
    bytes_free(&directory);
    return rc;
}

static int is_context_entry(const struct dirent *entry)
{
    struct err err;
    return context_store_check_name(entry->d_name, &err) == 0;
}

int context_store_list(void (*each)(void *arg, const char *name), void *arg, struct err *err)
{
    struct bytes path = {0};
    struct dirent **entry = NULL;
    int n = scandir(directory_of(&path, ""), &entry, is_context_entry, alphasort);
    int rc = n < 0 && errno != ENOENT ? path_failed(bytes_cstr(&path), err) : 0;
    if (n > CONTEXTS_MAX)
        rc = err_set(err, ERR_LIMIT, "%s has more than %d contexts", bytes_cstr(&path),
                     CONTEXTS_MAX);
    for (int i = 0; i < n; i++) {
        if (rc == 0)
            each(arg, entry[i]->d_name);
        free(entry[i]);
    }
    free((void *)entry);
    bytes_free(&path);
    return rc;
}

/* ---- Writing ---- */

/* Creates the directory of the contexts and those above it, for their owner alone. */
static int make_directories(struct err *err)
{
    struct bytes path = {0};
    const char *home = getenv("HOME"), *base = getenv("XDG_CONFIG_HOME");
    int rc = 0;
    if ((home == NULL || home[0] == '\0') && (base == NULL || base[0] == '\0'))
        return err_set(err, ERR_INVALID, "neither HOME nor XDG_CONFIG_HOME is set");
    const char *text = directory_of(&path, "");
    for (size_t i = 1; rc == 0 && i < path.n; i++) {
        if (path.p[i] != '/')
            continue;
        path.p[i] = '\0';
        if (mkdir(text, 0700) != 0 && errno != EEXIST)
            rc = path_failed(text, err);
        path.p[i] = '/';
    }
    bytes_free(&path);
    return rc;
}

/* Fills and closes a file that was just created; fd is negative if that failed. */
static int fill_file(int fd, const char *path, struct slice content, struct err *err)
{
    int rc = fd >= 0 && file_write_all(fd, content) && fsync(fd) == 0 ? 0 : path_failed(path, err);
    if (fd >= 0 && close(fd) != 0 && rc == 0)
        rc = path_failed(path, err);
    return rc;
}

static int write_private(const char *directory, const char *file, struct slice content,
                         struct err *err)
{
    struct bytes path = {0};
    bytes_printf(&path, "%s/%s", directory, file);
    int fd = open(bytes_cstr(&path), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int rc = fill_file(fd, bytes_cstr(&path), content, err);
    bytes_free(&path);
    return rc;
}

int context_store_choose(const char *name, struct err *err)
{
    struct bytes path = {0}, draft = {0}, line = {0};
    int rc = 0;
    bytes_printf(&draft, "%s.XXXXXX", context_store_path(&path, current_file));
    if (name == NULL) {
        if (unlink(bytes_cstr(&path)) != 0 && errno != ENOENT)
            rc = path_failed(bytes_cstr(&path), err);
    } else {
        bytes_printf(&line, "%s\n", name);
        (void)bytes_cstr(&draft);
        rc = fill_file(mkstemp((char *)draft.p), bytes_cstr(&path), bytes_slice(&line), err);
        if (rc == 0 && rename(bytes_cstr(&draft), bytes_cstr(&path)) != 0)
            rc = path_failed(bytes_cstr(&path), err);
        if (rc != 0)
            (void)unlink(bytes_cstr(&draft));
    }
    bytes_free(&line);
    bytes_free(&draft);
    bytes_free(&path);
    return rc;
}

/* Removes the files that a context can own, and then its directory if that exists. */
static int remove_directory(const char *directory, struct err *err)
{
    int fd = open(directory, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT ? 0 : path_failed(directory, err);
    (void)unlinkat(fd, settings_file, 0);
    for (size_t i = 0; i < CONTEXT_FILES_N; i++)
        (void)unlinkat(fd, context_files[i].copy, 0);
    (void)close(fd);
    return rmdir(directory) == 0 ? 0 : path_failed(directory, err);
}

static int write_files(const char *directory, const struct context *x,
                       const struct bytes content[CONTEXT_FILES_N], struct err *err)
{
    struct bytes text = {0};
    struct json_writer w;
    int rc = 0;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    if (x->data[0] != '\0')
        json_member_cstr(&w, "data", x->data);
    else
        json_member_cstr(&w, "server", x->server);
    for (size_t i = 0; rc == 0 && i < CONTEXT_FILES_N; i++) {
        const char *path = content[i].n > 0 ? context_files[i].copy : x->file[i];
        if (path[0] != '\0')
            json_member_cstr(&w, context_files[i].member, path);
        if (content[i].n > 0)
            rc = write_private(directory, path, bytes_slice(&content[i]), err);
    }
    json_end_object(&w);
    bytes_add_u8(&text, '\n');
    if (rc == 0)
        rc = write_private(directory, settings_file, bytes_slice(&text), err);
    bytes_free(&text);
    return rc;
}

/* The context is completed under another name, so that no command finds a part of it. */
int context_store_write(const struct context *x, const struct bytes content[CONTEXT_FILES_N],
                        struct err *err)
{
    struct bytes draft = {0}, path = {0};
    struct err ignored;
    int rc = make_directories(err);
    (void)directory_of(&path, x->name);
    (void)directory_of(&draft, ".new-XXXXXX");
    if (rc == 0 && mkdtemp((char *)draft.p) == NULL)
        rc = path_failed(bytes_cstr(&path), err);
    if (rc == 0)
        rc = write_files(bytes_cstr(&draft), x, content, err);
    if (rc == 0)
        rc = remove_directory(bytes_cstr(&path), err);
    if (rc == 0 && rename(bytes_cstr(&draft), bytes_cstr(&path)) != 0)
        rc = path_failed(bytes_cstr(&path), err);
    if (rc != 0)
        (void)remove_directory(bytes_cstr(&draft), &ignored);
    bytes_free(&path);
    bytes_free(&draft);
    return rc;
}

int context_store_remove(const char *name, struct err *err)
{
    struct bytes path = {0};
    int rc = context_store_has(name) ? remove_directory(directory_of(&path, name), err)
                                     : unknown_context(name, err);
    bytes_free(&path);
    return rc;
}
