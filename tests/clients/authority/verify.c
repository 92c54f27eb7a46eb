/* See run. */
#include "writ_keys.h"

#include <curl/curl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

int main(int argc, char **argv)
{
    if (argc < 3 || sodium_init() < 0 || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
        return 2;
    struct writ_header header = {WRIT_SIGNATURE_HEADER, {argv[2], strlen(argv[2])}};
    struct writ_record record = {
        .topic = "shop.orders", .value = {"v", 1}, .headers = &header, .headers_n = 1};
    for (int i = 3; i < argc; i++) {
        char kid[WRIT_KID_SIZE];
        struct writ_keys *keys = writ_keys_new(&(struct writ_keys_settings){
            .servers = (const char *[]){argv[1], NULL}, .timeout_ms = 60000});
        if (keys == NULL || (strcmp(argv[i], "-") != 0 && !writ_keys_ca_file(keys, argv[i])))
            return 2;
        puts(writ_keys_verify(keys, &record, kid) == WRIT_OK ? kid : "failed");
        writ_keys_free(keys);
    }
    return 0;
}
