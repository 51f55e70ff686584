// From files and texts, with what they include, to a zone's list of records.

#include <errno.h>
#include <fcntl.h>
#include <iconv.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/dns/zones/zone_set.h"
#include "control/dns/zones/zonefile/zonefile.h"

#define INCLUDE_DEPTH_MAX 8u

// A text that is being read.
struct input {
        struct input *outer; // that includes it
        unsigned depth;
        const char *name;
        char *text; // of a file
        size_t length;
        struct zonefile zonefile;
};

// Windows' editors and shells save UTF-16, with a byte order mark.
static const char *convert_utf16(struct input *in)
{
        size_t left = in->length, room = 2 * in->length;
        char *from = in->text, *text, *to;
        iconv_t converter;

        if (left < 2 || (memcmp(from, "\xFF\xFE", 2) != 0 && memcmp(from, "\xFE\xFF", 2) != 0))
                return NULL;
        converter = iconv_open("UTF-8", "UTF-16");
        if ((intptr_t)converter == -1)
                return "UTF-16 cannot be read here; save the file as UTF-8";
        to = text = memory_get(room);
        iconv(converter, &from, &left, &to, &room);
        iconv_close(converter);
        free(in->text);
        in->text = text;
        in->length = (size_t)(to - text);
        return left == 0 ? NULL : "broken UTF-16";
}

static const char *read_all(int fd, struct input *in)
{
        struct stat status;
        ssize_t got;

        if (fstat(fd, &status) < 0 || !S_ISREG(status.st_mode))
                return "not a regular file";
        in->text = malloc((size_t)status.st_size + 1);
        if (in->text == NULL)
                return strerror(ENOMEM);
        while ((got = read(fd, in->text + in->length, (size_t)status.st_size + 1 - in->length)) > 0)
                in->length += (size_t)got;
        if (got < 0)
                return strerror(errno);
        return in->length == (size_t)status.st_size ? convert_utf16(in)
                                                    : "changed while it was read";
}

// returns  why the file cannot be read, or NULL.
static const char *open_file(struct input *in, const struct dns_name *origin, uint32_t ttl_s)
{
        const int fd = open(in->name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
        const char *fault;

        if (fd < 0)
                return strerror(errno);
        fault = read_all(fd, in);
        close(fd);
        if (fault == NULL)
                zonefile_open(&in->zonefile, in->text, in->length, origin, ttl_s);
        return fault;
}

static struct input *push(struct input *outer, const char *name)
{
        struct input *in = memory_get_zeroed(1, sizeof(*in));

        in->outer = outer;
        in->depth = outer != NULL ? outer->depth + 1 : 0;
        in->name = name;
        return in;
}

static struct input *pop(struct input *take_in)
{
        struct input *outer = take_in->outer;

        free(take_in->text);
        free(take_in);
        return outer;
}

// A relative path starts at the folder of the file that names it.
static const char *included_path(struct zone_load *load, const struct input *outer)
{
        const struct zonefile_token *file = &outer->zonefile.include;
        const char *slash = file->text[0] != '/' ? strrchr(outer->name, '/') : NULL;
        const size_t folder = slash != NULL ? (size_t)(slash + 1 - outer->name) : 0;
        char *path = arena_get(&load->records.arena, folder + file->length + 1);

        memcpy(path, outer->name, folder);
        memcpy(path + folder, file->text, file->length);
        return path;
}

static int open_included(struct zone_load *load, struct input *in)
{
        const struct zonefile *outer = &in->outer->zonefile;
        const char *fault = in->depth > INCLUDE_DEPTH_MAX
                                ? "files include each other more than 8 deep"
                                : open_file(in, &outer->include_origin, outer->ttl_s);

        if (fault != NULL)
                return error_set(load->error, load->error_size, "%s:%u: %s: %s", in->outer->name,
                                 outer->entry_line, in->name, fault);
        in->zonefile.has_default_ttl = outer->has_default_ttl;
        return 0;
}

static const char *place_fault(const struct zonefile *m, int below)
{
        if (below < 0)
                return "the name is outside the zone";
        if (m->record.type == DNS_TYPE_SOA && below > 0)
                return "an SOA record must be at the apex of";
        if (m->record.type == DNS_TYPE_CNAME && below == 0)
                return "a CNAME cannot be at the apex of";
        if (m->record.type == DNS_TYPE_NS && memcmp(m->owner.wire, "\1*", 2) == 0)
                return "a wildcard cannot be delegated from";
        return NULL;
}

static int add_record(struct zone_load *load, const struct input *in)
{
        struct auth_zone *zone = &load->zone->auth;
        const struct zonefile *m = &in->zonefile;
        const int below = auth_name_below(m->owner.wire, &zone->apex);
        const char *fault = place_fault(m, below);
        struct record_source *source;

        if (fault != NULL)
                return error_set(load->error, load->error_size, "%s:%u: %s %s", in->name,
                                 m->entry_line, fault, load->zone->name);
        source = record_list_add(&load->records, zone->layers[0], m->owner.wire, (size_t)below,
                                 &m->record, sizeof(*source));
        *source = (struct record_source){in->name, m->entry_line, m->record.ttl_s};
        load->has_soa |= m->record.type == DNS_TYPE_SOA;
        load->has_servers |= m->record.type == DNS_TYPE_NS && below == 0;
        if (m->record.type == DNS_TYPE_NS && below > 0)
                zone->cut_depths |= auth_depth_bit(auth_name_depth(m->owner.wire) -
                                                   auth_name_depth(zone->apex.wire));
        return 0;
}

static int read_entries(struct zone_load *load, struct input *take_in)
{
        struct input *in = take_in;
        int ret = 0;

        while (in != NULL) {
                switch (ret == 0 ? zonefile_next(&in->zonefile) : ZONEFILE_END) {
                case ZONEFILE_RECORD:
                        ret = add_record(load, in);
                        break;
                case ZONEFILE_INCLUDE:
                        in = push(in, included_path(load, in));
                        ret = open_included(load, in);
                        break;
                case ZONEFILE_ERROR:
                        ret = error_set(load->error, load->error_size, "%s:%u: %s", in->name,
                                        in->zonefile.line, in->zonefile.error);
                        break;
                case ZONEFILE_END:
                        in = pop(in);
                        break;
                }
        }
        return ret;
}

int zone_read_file(struct zone_load *load, const char *path)
{
        struct input *in = push(NULL, path);
        const char *fault = open_file(in, &load->zone->auth.apex, load->zone->ttl_s);

        if (fault == NULL)
                return read_entries(load, in);
        pop(in);
        return error_set(load->error, load->error_size, "%s: %s", path, fault);
}

int zone_read_text(struct zone_load *load, const char *name, const char *text)
{
        struct input *in = push(NULL, arena_text(&load->records.arena, name, strlen(name)));

        zonefile_open(&in->zonefile, text, strlen(text), &load->zone->auth.apex, load->zone->ttl_s);
        return read_entries(load, in);
}
