/* The wheel has a copy of Debian's OpenSSL, which looks for files in Debian's directories. Before
 * main(), this points it to the system's certificate authorities and to the wheel's providers. */
#include <libgen.h>
#include <limits.h>
#include <openssl/provider.h>
#include <openssl/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

static void find_authorities(void)
{
    static const char *const files[] = {
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Fedora, RHEL, Amazon Linux */
        "/etc/ssl/ca-bundle.pem",                            /* SUSE */
        "/etc/ssl/certs/ca-certificates.crt",                /* Arch, Gentoo */
    };
    if (getenv("SSL_CERT_FILE") || access(X509_get_default_cert_dir(), F_OK) == 0)
        return;
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        if (access(files[i], R_OK) == 0) {
            (void)setenv("SSL_CERT_FILE", files[i], 0);
            return;
        }
    }
}

/* A provider of the system would bring a second libcrypto, of another version, into the process. */
static void find_providers(void)
{
    char program[PATH_MAX], directory[PATH_MAX + sizeof "/../lib/writ"];
    size_t n = sizeof program;
    if (uv_exepath(program, &n) != 0)
        return;
    (void)snprintf(directory, sizeof directory, "%s/../lib/writ", dirname(program));
    (void)OSSL_PROVIDER_set_default_search_path(NULL, directory);
}

__attribute__((constructor)) static void locate_openssl_files(void)
{
    find_authorities();
    find_providers();
}
