/* Readers store pseudonyms, so these results must never change. */
#include "policy/masks/pseudonym.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

static const uint8_t test_secret[PSEUDONYM_SECRET_BYTES] = "0123456789abcde";

static const char *pseudonym_of(const char *kind, struct slice id, enum mask_id_storage storage)
{
    static struct mask_pseudonym made;
    const struct mask_ids ids = {.make = pseudonym_make, .secret = test_secret};
    made = (struct mask_pseudonym){0};
    assert_int_equal(
        mask_id_convert(&ids, (struct mask_id){slice_str(kind), id, storage, UINT8_MAX}, &made),
        MASK_ID_WRITE);
    if (storage == MASK_STORED_UNTYPED && made.form == MASK_ID_UUID)
        mask_id_uuid_text(made.uuid, made.text);
    if (storage == MASK_STORED_UNTYPED && made.form == MASK_ID_DIGITS)
        snprintf((char *)made.text, sizeof made.text, "%llu", (unsigned long long)made.number);
    return (const char *)made.text;
}

static void test_one_id_has_one_pseudonym(void **state)
{
    (void)state;
    const char *number = "9214410344196025699", *uuid = "9a596957-42c3-470e-a9be-bc6e875abf36";
    const char *address = "d8f9e1d6bacaeb0ded2d34d723058632@example.com";
    assert_string_equal(pseudonym_of("customer", SLICE_LIT("42"), MASK_STORED_AS_TEXT), number);
    assert_string_equal(pseudonym_of("customer", SLICE_LIT("42"), MASK_STORED_AS_NUMBER), number);
    assert_string_equal(pseudonym_of("customer", SLICE_LIT("\0\0\0*"), MASK_STORED_UNTYPED),
                        number);
    assert_string_equal(pseudonym_of("customer", SLICE_LIT("\0\0\0\0\0\0\0*"), MASK_STORED_UNTYPED),
                        number);
    assert_string_not_equal(pseudonym_of("employee", SLICE_LIT("42"), MASK_STORED_AS_TEXT), number);
    assert_string_equal(pseudonym_of("customer", SLICE_LIT("042"), MASK_STORED_AS_TEXT),
                        "3ba8c8e3419822ce429293ff5f3d399a");
    assert_string_equal(pseudonym_of("email", SLICE_LIT("ann@example.org"), MASK_STORED_AS_TEXT),
                        address);
    assert_string_equal(pseudonym_of("email", SLICE_LIT("Ann@Example.org"), MASK_STORED_AS_BYTES),
                        address);
    assert_string_equal(pseudonym_of("customer", SLICE_LIT("000102AB-0405-0607-0809-0A0B0C0D0E0F"),
                                     MASK_STORED_AS_TEXT),
                        uuid);
    assert_string_equal(pseudonym_of("customer",
                                     SLICE_LIT("\0\1\2\xab\4\5\6\7\10\11\12\13\14\15\16\17"),
                                     MASK_STORED_UNTYPED),
                        uuid);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_one_id_has_one_pseudonym)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
