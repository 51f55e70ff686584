// Directives, and what stands in front of a record's data.

#include "control/dns/zones/zonefile/internal.h"

#define BYTE_ORDER_MARK "\xEF\xBB\xBF"
#define DOS_END_OF_FILE '\x1A'

void zonefile_open(struct zonefile *m, const char *text, size_t length,
                   const struct dns_name *origin, uint32_t ttl_s)
{
        m->at = text;
        m->end = text + length - (length > 0 && text[length - 1] == DOS_END_OF_FILE);
        m->line = 1;
        m->in_parentheses = false;
        m->has_default_ttl = false;
        m->ttl_s = ttl_s;
        m->origin = *origin;
        m->owner = *origin;
        m->generator.left = 0;
        m->generator.owner.length = 0;
        m->error[0] = '\0';
}

// returns  ZONEFILE_END for a directive that needs nothing from the caller.
static enum zonefile_entry read_directive(struct zonefile *m, struct zonefile_token name)
{
        struct zonefile_token token;
        struct dns_name origin;

        if (zonefile_token_is(name, "$INCLUDE")) {
                m->include_origin = m->origin;
                if (zonefile_expect(m, &m->include) && zonefile_token(m, &token))
                        zonefile_read_name(m, token, &m->include_origin);
                return ZONEFILE_INCLUDE;
        }
        if (zonefile_token_is(name, "$ORIGIN")) {
                if (zonefile_expect(m, &token) && zonefile_read_name(m, token, &origin))
                        m->origin = origin;
        } else if (zonefile_token_is(name, "$TTL")) {
                m->has_default_ttl =
                    zonefile_expect(m, &token) && zonefile_period(m, token, &m->ttl_s);
        } else if (zonefile_token_is(name, "$GENERATE")) {
                zonefile_read_generate(m);
        } else {
                zonefile_fail(m, &name, "only $ORIGIN, $TTL, $INCLUDE and $GENERATE are supported");
        }
        return ZONEFILE_END;
}

// TTL and class are optional, and come in either order.
static bool read_record(struct zonefile *m, struct zonefile_token token, bool has_owner)
{
        bool has_ttl = false;

        // Otherwise "#old A 10.0.0.1" would be served.
        if (token.text[0] == '#' || token.text[0] == '/')
                return zonefile_fail(m, &token, "comments begin with a semicolon");
        if (has_owner && !(zonefile_read_name(m, token, &m->owner) && zonefile_expect(m, &token)))
                return false;
        m->record = (struct auth_record){.data = m->data, .ttl_s = m->ttl_s};
        for (;;) {
                if (!has_ttl && text_is_digit(token.text[0]))
                        has_ttl = zonefile_period(m, token, &m->record.ttl_s);
                else if (!zonefile_token_is_class(token))
                        break;
                if (!zonefile_expect(m, &token))
                        return false;
        }
        if (!m->has_default_ttl)
                m->ttl_s = m->record.ttl_s;
        return zonefile_read_data(m, token);
}

// The generated line stands in for the text while it is read.
static enum zonefile_entry read_generated(struct zonefile *m)
{
        const char *const at = m->at, *const end = m->end;
        const unsigned next_line = m->line;
        struct zonefile_token token;
        struct zonefile_line line;
        bool is_read;

        zonefile_generate(m, &line);
        m->at = line.text;
        m->end = line.text + line.length;
        is_read =
            zonefile_expect(m, &token) && read_record(m, token, true) && zonefile_end_entry(m);
        m->at = at;
        m->end = end;
        m->line = is_read ? next_line : m->entry_line;
        return is_read ? ZONEFILE_RECORD : ZONEFILE_ERROR;
}

enum zonefile_entry zonefile_next(struct zonefile *m)
{
        enum zonefile_entry entry = ZONEFILE_END;

        while (entry == ZONEFILE_END && m->generator.left == 0 && m->at < m->end) {
                struct zonefile_token token;
                bool has_owner;

                if (m->generator.owner.length > 0)
                        m->owner = m->generator.owner;
                m->generator.owner.length = 0;
                // On any line, as files are joined with cat.
                if (m->end - m->at >= 3 && memcmp(m->at, BYTE_ORDER_MARK, 3) == 0) {
                        m->at += 3;
                        continue;
                }
                has_owner = !text_is_space(*m->at);
                m->entry_line = m->line;
                if (zonefile_token(m, &token)) {
                        if (token.text[0] == '$')
                                entry = read_directive(m, token);
                        else if (read_record(m, token, has_owner))
                                entry = ZONEFILE_RECORD;
                }
                if (!zonefile_end_entry(m))
                        return ZONEFILE_ERROR;
        }
        return m->generator.left > 0 ? read_generated(m) : entry;
}
