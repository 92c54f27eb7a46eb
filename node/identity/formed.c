#include "identity/formed.h"

#include "base/ascii_space.h"
#include "identity/cluster_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PATH_BYTES = PATH_MAX + NAME_MAX + 2 };

/* Names the record after `file`, in that file's directory or in a subdirectory of it. */
static void name_after(struct formed_record *r, const char *file, const char *subdirectory)
{
    const char *slash = strrchr(file, '/');
    if (slash != NULL)
        (void)snprintf(r->directory, sizeof r->directory, "%.*s/%s", (int)(slash - file), file,
                       subdirectory);
    else
        (void)snprintf(r->directory, sizeof r->directory, "./%s", subdirectory);
    (void)snprintf(r->name, sizeof r->name, "%.200s.formed", slash != NULL ? slash + 1 : file);
}

static bool find_provided(struct formed_record *r, const char *file)
{
    struct stat st;
    name_after(r, file, "formed/");
    r->is_provided = *file != '\0' && stat(r->directory, &st) == 0;
    return r->is_provided;
}

void formed_locate(struct formed_record *out, const char *config_file, const char *secret_file)
{
    if (find_provided(out, config_file) || find_provided(out, secret_file))
        return;
    *out = (struct formed_record){0};
    if (*secret_file != '\0')
        name_after(out, secret_file, "");
}

struct contents {
    char path[PATH_BYTES];
    bool exists;
    struct bytes text;
    struct slice cluster_id, deletion; /* in `text` */
};

/* The caller frees out->text in any case. */
static int load(const struct formed_record *r, struct contents *out, struct err *err)
{
    *out = (struct contents){0};
    if (*r->directory == '\0')
        return 0;
    (void)snprintf(out->path, sizeof out->path, "%s%s", r->directory, r->name);
    int rc = small_file_load(AT_FDCWD, out->path, &out->text, &out->exists, err);
    const char *text = bytes_cstr(&out->text);
    size_t line_bytes = strcspn(text, "\n");
    out->cluster_id = ascii_trim(slice_of(text, line_bytes));
    out->deletion = ascii_trim(slice_str(text + line_bytes));
    return rc;
}

int formed_check_absent(const struct formed_record *r, const char *cluster_id, struct err *err)
{
    struct contents c;
    int rc = load(r, &c, err);
    if (rc == 0 && c.exists && (*cluster_id == '\0' || slice_eq_str(c.cluster_id, cluster_id))) {
        bool is_plain = c.deletion.n == 0;
        struct slice deletion = is_plain ? slice_str(c.path) : c.deletion;
        rc = err_set(
            err, ERR_CONFLICT,
            "the data directory is empty, but cluster %.*s was formed before: mount the node's "
            "disk, and restart it. If other nodes have the data, start them, and let this one "
            "join. If all data is lost or unwanted, allow a new cluster: %s%.*s",
            SLICE_FMT(c.cluster_id), is_plain ? "delete " : "", SLICE_FMT(deletion));
    }
    bytes_free(&c.text);
    return rc;
}

int formed_check_writable(const struct formed_record *r, struct err *err)
{
    char path[PATH_BYTES + sizeof ".test"];
    if (r->is_provided)
        return 0;
    (void)snprintf(path, sizeof path, "%s%s.test", r->directory, r->name);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd >= 0) {
        (void)close(fd);
        (void)unlink(path);
        return 0;
    }
    return err_set(err, ERR_IO,
                   "this node cannot write to %s (%s), so it cannot know whether a cluster was "
                   "formed before. If one was, mount the node's disk, and restart it. Otherwise "
                   "let it write there, or to a directory \"formed\" beside its --config file",
                   r->directory, strerror(errno));
}

static int write_record(const struct formed_record *r, const char *cluster_id, struct err *err)
{
    char line[NAME_MAX];
    int fd = open(r->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return err_set(err, ERR_IO, "cannot open %s: %s", r->directory, strerror(errno));
    (void)snprintf(line, sizeof line, "%s\n", cluster_id);
    int rc = small_file_store(fd, r->name, 0644, slice_str(line), err);
    (void)close(fd);
    return rc == 0 ? 0 : err_wrap(err, "%s", r->directory);
}

static bool has_cluster(const struct formed_record *r, const char *cluster_id)
{
    struct contents c;
    struct err unread;
    bool is_same = load(r, &c, &unread) == 0 && slice_eq_str(c.cluster_id, cluster_id);
    bytes_free(&c.text);
    return is_same;
}

int formed_store(const struct formed_record *r, const char *cluster_id, struct err *err)
{
    if (*r->directory == '\0' || has_cluster(r, cluster_id))
        return 0;
    int rc = write_record(r, cluster_id, err);
    /* Nodes that share the record may write it at the same moment. */
    return has_cluster(r, cluster_id) ? 0 : rc;
}
