#include "main/conf_parts.h"

enum { RATE_MIN_BYTES = 64 << 10 };

struct tier_config conf_tier(const struct config *c)
{
    return (struct tier_config){.has_store = *c->tier_store != '\0',
                                .cache_bytes = (uint64_t)c->tier_cache_bytes,
                                .upload_after_ms = c->tier_upload_after_ms};
}

struct tierstore_config conf_tier_store(const struct config *c, unsigned cores)
{
    return (struct tierstore_config){.location = c->tier_store,
                                     .credentials_file = c->tier_credentials_file,
                                     .credentials_command = c->tier_credentials_command,
                                     .encryption = c->tier_encryption,
                                     .addressing = c->tier_addressing,
                                     .endpoint = c->tier_endpoint,
                                     .region = c->tier_region,
                                     .data = c->data,
                                     .rate_bytes = (uint64_t)c->tier_rate_bytes,
                                     .node_id = (int32_t)c->node,
                                     .cores = cores,
                                     .read_only = c->borrowed};
}

int conf_check_tier(const struct config *c, struct err *err)
{
    struct tierstore_config store = conf_tier_store(c, 0);
    if (c->tier_rate_bytes > 0 && c->tier_rate_bytes < RATE_MIN_BYTES)
        return err_set(err, ERR_INVALID, "tier-rate must be at least 64KiB, or 0 for no limit");
    return *c->tier_store != '\0' ? tierstore_check(&store, err) : 0;
}

void conf_tier_warnings(const struct config *c, struct bytes *out)
{
    const char *unused = *c->tier_endpoint != '\0'              ? "tier-endpoint"
                         : *c->tier_region != '\0'              ? "tier-region"
                         : *c->tier_credentials_file != '\0'    ? "tier-credentials-file"
                         : *c->tier_credentials_command != '\0' ? "tier-credentials-command"
                         : *c->tier_encryption != '\0'          ? "tier-encryption"
                         : *c->tier_addressing != '\0'          ? "tier-addressing"
                                                                : NULL;
    if (unused != NULL && strncmp(c->tier_store, "s3://", 5) != 0)
        bytes_printf(out, "%s: it has no effect, because tier-store is not s3://BUCKET/PREFIX\n",
                     unused);
}

void conf_tier_file_warnings(const struct config *c, struct bytes *out)
{
    struct tierstore_config store = conf_tier_store(c, 0);
    if (*c->tier_store != '\0')
        tierstore_warnings(&store, out);
}
