// Directives, and what stands in front of a record's data.

#include "control/dns/zones/zonefile/internal.h"

#define BYTE_ORDER_MARK "\xEF\xBB\xBF"
#define DOS_END_OF_FILE '\x1A'

void master_open(struct master *m, const char *text, size_t length, const struct dns_name *origin,
                 uint32_t ttl_s)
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

// returns  MASTER_END for a directive that needs nothing from the caller.
static enum master_entry read_directive(struct master *m, struct master_token name)
{
        struct master_token token;
        struct dns_name origin;

        if (master_token_is(name, "$INCLUDE")) {
                m->include_origin = m->origin;
                if (master_expect(m, &m->include) && master_token(m, &token))
                        master_read_name(m, token, &m->include_origin);
                return MASTER_INCLUDE;
        }
        if (master_token_is(name, "$ORIGIN")) {
                if (master_expect(m, &token) && master_read_name(m, token, &origin))
                        m->origin = origin;
        } else if (master_token_is(name, "$TTL")) {
                m->has_default_ttl = master_expect(m, &token) && master_period(m, token, &m->ttl_s);
        } else if (master_token_is(name, "$GENERATE")) {
                master_read_generate(m);
        } else {
                master_fail(m, &name, "only $ORIGIN, $TTL, $INCLUDE and $GENERATE are supported");
        }
        return MASTER_END;
}

// TTL and class are optional, and come in either order.
static bool read_record(struct master *m, struct master_token token, bool has_owner)
{
        bool has_ttl = false;

        // Otherwise "#old A 10.0.0.1" would be served.
        if (token.text[0] == '#' || token.text[0] == '/')
                return master_fail(m, &token, "comments begin with a semicolon");
        if (has_owner && !(master_read_name(m, token, &m->owner) && master_expect(m, &token)))
                return false;
        m->record = (struct auth_record){.data = m->data, .ttl_s = m->ttl_s};
        for (;;) {
                if (!has_ttl && text_is_digit(token.text[0]))
                        has_ttl = master_period(m, token, &m->record.ttl_s);
                else if (!master_token_is_class(token))
                        break;
                if (!master_expect(m, &token))
                        return false;
        }
        if (!m->has_default_ttl)
                m->ttl_s = m->record.ttl_s;
        return master_read_data(m, token);
}

// The generated line stands in for the text while it is read.
static enum master_entry read_generated(struct master *m)
{
        const char *const at = m->at, *const end = m->end;
        const unsigned next_line = m->line;
        struct master_token token;
        struct master_line line;
        bool is_read;

        master_generate(m, &line);
        m->at = line.text;
        m->end = line.text + line.length;
        is_read = master_expect(m, &token) && read_record(m, token, true) && master_end_entry(m);
        m->at = at;
        m->end = end;
        m->line = is_read ? next_line : m->entry_line;
        return is_read ? MASTER_RECORD : MASTER_ERROR;
}

enum master_entry master_next(struct master *m)
{
        enum master_entry entry = MASTER_END;

        while (entry == MASTER_END && m->generator.left == 0 && m->at < m->end) {
                struct master_token token;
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
                if (master_token(m, &token)) {
                        if (token.text[0] == '$')
                                entry = read_directive(m, token);
                        else if (read_record(m, token, has_owner))
                                entry = MASTER_RECORD;
                }
                if (!master_end_entry(m))
                        return MASTER_ERROR;
        }
        return m->generator.left > 0 ? read_generated(m) : entry;
}
