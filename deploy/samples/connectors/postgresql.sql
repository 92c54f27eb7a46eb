-- The tables for docs/how-to/connectors.md.
CREATE TABLE outbox (
    position bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    id uuid NOT NULL DEFAULT gen_random_uuid(),
    key text NOT NULL,
    payload jsonb NOT NULL,
    traceparent varchar(256),
    -- The connector cannot send a larger row, which would hold up all later ones.
    CONSTRAINT outbox_size CHECK (octet_length(key) + octet_length(payload::text) <= 10000000)
);
CREATE TABLE invoices (id text PRIMARY KEY, total numeric NOT NULL, note text);

-- Writes the fields into the columns of the same names. The statement names only those, so that the others get their defaults.
CREATE OR REPLACE PROCEDURE upsert_invoice(fields jsonb, traceparent text) LANGUAGE plpgsql AS $$
DECLARE
    -- An update resets these columns if the record lacks them. It leaves others alone, such as a time of creation.
    optional CONSTANT name[] := '{note, traceparent}';
    inserted text;
    typed text;
    updated text;
    unknown text;
BEGIN
    SELECT string_agg(quote_ident(field), ', ') INTO unknown
      FROM jsonb_object_keys(fields) field
     WHERE NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = 'invoices'::regclass AND attnum > 0 AND attname = field
                          AND attgenerated = '');
    IF unknown IS NOT NULL THEN
        RAISE WARNING 'invoices has no writable column for these fields, which are not stored: %', unknown;
    END IF;
    fields := jsonb_strip_nulls(jsonb_build_object('traceparent', traceparent)) || fields;
    SELECT string_agg(quote_ident(attname), ', ') FILTER (WHERE fields ? attname),
           string_agg(format('%I %s', attname, format_type(atttypid, atttypmod)), ', ') FILTER (WHERE fields ? attname),
           string_agg(format('%1$I = excluded.%1$I', attname), ', ')
      INTO inserted, typed, updated
      FROM pg_attribute
     WHERE attrelid = 'invoices'::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
       AND (fields ? attname OR attname = ANY (optional));
    EXECUTE format('INSERT INTO invoices (%1$s) SELECT %1$s FROM jsonb_to_record($1) AS given (%3$s)
                    ON CONFLICT (id) DO UPDATE SET %2$s', inserted, updated, typed) USING fields;
END $$;
