/* The C helper runs inside applications. The input is tried as a signature, as the protected header
 * of one, as a node's list of keys, as a broker's error message and as a key file. */
#include "writ_keys.c" // NOLINT(bugprone-suspicious-include): its parser is static

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "writ_refusal.h"

#include <sys/mman.h>
#include <unistd.h>

enum { INVALID_RECORD = 87 };

static const unsigned char *find_any_key(void *arg, const char *kid, int64_t iat_ms)
{
    static const unsigned char key[32] = {9};
    (void)arg;
    ASSERT(strlen(kid) < WRIT_KID_SIZE && iat_ms >= 0);
    return key;
}

static void check_signature(struct slice text)
{
    struct writ_record record = {.topic = "t"};
    ASSERT(writ_verify(&record, (const char *)text.p, text.n, find_any_key, NULL) != WRIT_OK);
}

/* What follows a tilde is the proof of a group signature. */
static void check_protected_header(struct slice in)
{
    const uint8_t *tilde = slice_find(in, '~');
    size_t n = tilde ? (size_t)(tilde - in.p) : in.n;
    struct bytes signature = {0};
    base64url_add(&signature, slice_of(in.p, n));
    bytes_add_str(&signature, "..");
    base64url_add(&signature, slice_of((uint8_t[64]){1}, 64));
    if (tilde) {
        bytes_add_str(&signature, "~");
        base64url_add(&signature, slice_from(in, n + 1));
    }
    check_signature(bytes_slice(&signature));
    bytes_free(&signature);
}

static void check_keys(char *text)
{
    struct producer producer = {0};
    bool is_valid = take_keys(text, &producer);
    for (size_t i = 0; is_valid && i < producer.keys_n; i++)
        ASSERT(strnlen(producer.key[i].id, WRIT_KID_SIZE) < WRIT_KID_SIZE);
    free(producer.key);
}

/* The digits at the start of the text, as the fraction of a second. */
static void check_fraction(const char *text)
{
    char time[64], thousandths[] = "000";
    int n = (int)strspn(text, "0123456789");
    int64_t ms;
    memcpy(thousandths, text, n < 3 ? (size_t)n : 3);
    (void)snprintf(time, sizeof time, "\"1970-01-01T00:00:01.%.*sZ\"", n < 30 ? n : 30, text);
    ASSERT(take_time(&(struct scan){time, 0}, &ms) && ms == 1000 + strtol(thousandths, NULL, 10));
}

static void check_key_file(struct slice in)
{
    char path[32], kid[WRIT_KID_SIZE] = "";
    unsigned char secret_key[64];
    int fd = memfd_create("key", MFD_CLOEXEC);
    ASSERT(fd >= 0 && write(fd, in.p, in.n) == (ssize_t)in.n);
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    if (writ_key_file(path, kid, secret_key))
        ASSERT(strlen(kid) < in.n);
    ASSERT(close(fd) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = mem_strndup((const char *)data, size);
    struct writ_refusal refusal;
    check_signature(slice_of(data, size));
    check_protected_header(slice_of(data, size));
    check_key_file(slice_of(data, size));
    writ_refusal(&refusal, INVALID_RECORD, text, 1);
    ASSERT(strstr(text, refusal.code) != NULL);
    check_fraction(text);
    check_keys(text);
    mem_free(text);
    return 0;
}
