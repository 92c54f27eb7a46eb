/* Finds the rules that cover a permission. */
#include "access/internal.h"

#include "policy/access/host.h"

static bool host_covers(struct slice entry, struct slice other)
{
    struct host range, part;
    return slice_eq_str(entry, "*") || slice_eq(entry, other) ||
           (host_parse(entry, &range) && host_parse(other, &part) && range.bits <= part.bits &&
            host_contains(&range, &part));
}

static bool hosts_cover(const struct slice *host, size_t hosts_n, struct name_list others)
{
    for (size_t i = 0; hosts_n > 0 && (i == 0 || i < others.n); i++) {
        size_t k = 0;
        while (k < hosts_n && !host_covers(host[k], others.n ? others.item[i] : SLICE_LIT("*")))
            k++;
        if (k == hosts_n)
            return false;
    }
    return true;
}

bool access_hosts_cover(struct name_list hosts, struct name_list others)
{
    return hosts_cover(hosts.item, hosts.n, others);
}

static struct slice covering_rule_in(const struct part *part, const struct access_permission *p,
                                     const struct map *except)
{
    bool is_prefix = p->pattern.n > 0 && p->pattern.p[p->pattern.n - 1] == '*';
    struct slice stem = slice_of(p->pattern.p, p->pattern.n - is_prefix);
    for (size_t k = part_find(part, stem); k > 0; k = part->item[k - 1].up) {
        const struct item *it = &part->item[k - 1];
        bool has_name = it->prefix ? slice_starts(stem, it->text)
                                   : !is_prefix && !p->only_prefixes && slice_eq(stem, it->text);
        if (has_name && it->why == p->by && it->deny == p->denies && !it->stops_at_teams &&
            (it->operations & p->operations) == p->operations &&
            hosts_cover(it->host, it->hosts_n, p->hosts) && !(except && map_get(except, it->rule)))
            return it->rule;
    }
    return SLICE_NULL;
}

struct slice access_covering_rule(const struct access_rules *r, const struct access_permission *p,
                                  const struct map *except)
{
    uint8_t digest[ISSUER_GROUP_BYTES], room[GROUP_KEY_BYTES];
    struct slice key = p->holder, rule = SLICE_NULL;
    if (p->is_issuer_group) {
        issuer_group_digest(p->holder, digest);
        key = issuer_group_key(digest, room);
    }
    for (const struct access_rules *layer = r; layer && !rule.p; layer = layer->base) {
        const struct subject *s = map_get(&layer->subjects, key);
        rule = s ? covering_rule_in(&s->part[part_of(p->resource)], p, except) : SLICE_NULL;
    }
    return rule;
}
