#include "tlsproxy/subject.h"

#include "base/codec.h"

/* Attributes that have a keyword. Others are written as their OID and the DER of their value. */
static const char *word_of(int nid)
{
    static const struct {
        int nid;
        const char *word;
    } words[] = {{NID_commonName, "CN"},
                 {NID_countryName, "C"},
                 {NID_localityName, "L"},
                 {NID_stateOrProvinceName, "ST"},
                 {NID_organizationName, "O"},
                 {NID_organizationalUnitName, "OU"},
                 {NID_streetAddress, "STREET"},
                 {NID_domainComponent, "DC"},
                 {NID_userId, "UID"}};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (words[i].nid == nid)
            return words[i].word;
    return NULL;
}

static void add_number(const ASN1_OBJECT *type, const ASN1_STRING *value, struct bytes *out)
{
    char oid[128];
    struct bytes der = {0};
    size_t n = (size_t)ASN1_STRING_length(value);
    (void)OBJ_obj2txt(oid, sizeof oid, type, 1);
    bytes_printf(out, "%s=#", oid);
    bytes_add_u8(&der, (uint8_t)ASN1_STRING_type(value));
    if (n > 0xff) {
        bytes_add_u8(&der, 0x82);
        bytes_add_be16(&der, (uint16_t)n);
    } else {
        if (n > 0x7f)
            bytes_add_u8(&der, 0x81);
        bytes_add_u8(&der, (uint8_t)n);
    }
    bytes_add(&der, ASN1_STRING_get0_data(value), n);
    hex_add(out, bytes_slice(&der));
    bytes_free(&der);
}

static void add_text(struct slice text, struct bytes *out)
{
    size_t first = 0, last = text.n; /* escape leading and trailing spaces */
    while (first < text.n && text.p[first] == ' ')
        first++;
    while (last > first && text.p[last - 1] == ' ')
        last--;
    for (size_t i = 0; i < text.n; i++) {
        uint8_t c = text.p[i];
        if (!c) {
            bytes_add_str(out, "\\00");
            continue;
        }
        if ((c == ' ' && (i < first || i >= last)) || strchr(",=+<>#;\"\\", c))
            bytes_add_u8(out, '\\');
        bytes_add_u8(out, c);
    }
}

static bool add_entry(const X509_NAME_ENTRY *e, struct bytes *out)
{
    const ASN1_OBJECT *type = X509_NAME_ENTRY_get_object(e);
    const ASN1_STRING *value = X509_NAME_ENTRY_get_data(e);
    const char *word = word_of(OBJ_obj2nid(type));
    uint8_t *text = NULL;
    if (ASN1_STRING_length(value) > 0xffff)
        return false;
    int n = word ? ASN1_STRING_to_UTF8(&text, value) : -1;
    if (n < 0) {
        add_number(type, value, out);
        return true;
    }
    bytes_printf(out, "%s=", word);
    add_text(slice_of(text, (size_t)n), out);
    OPENSSL_free(text);
    return true;
}

bool subject_text(const X509_NAME *name, struct bytes *out)
{
    int end = X509_NAME_entry_count(name);
    while (end > 0) { /* sets in reverse order, members of a set in order */
        int first = end - 1, set = X509_NAME_ENTRY_set(X509_NAME_get_entry(name, end - 1));
        while (first > 0 && X509_NAME_ENTRY_set(X509_NAME_get_entry(name, first - 1)) == set)
            first--;
        for (int i = first; i < end; i++) {
            if (out->n)
                bytes_add_u8(out, i == first ? ',' : '+');
            if (!add_entry(X509_NAME_get_entry(name, i), out))
                return false;
        }
        end = first;
    }
    return true;
}
