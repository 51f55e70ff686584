// One line for each record.

#include <arpa/inet.h>
#include <time.h>

#include "control/cli/capture/format.h"
#include "dataplane/dns/dns_types.h"
#include "lictor/bytes.h"
#include "lictor/units.h"

#define ANSWERS_SHOWN 3
#define SRV_PORT      4u // offsets in the record's data
#define SRV_TARGET    6u

static const char *worker_of(const struct capture_output *out, const struct capture_record *record)
{
        return record->path == CAPTURE_TCP ? "tcp" : out->workers[record->worker];
}

static const char *path_of(const struct capture_record *record)
{
        return record->path == CAPTURE_SLOW ? ", slow path" : "";
}

const char *format_note(const struct capture_output *out, const struct capture_record *record,
                        char note[FORMAT_NOTE_SIZE])
{
        const bool is_dropped = record->drop_reason != NULL;

        snprintf(note, FORMAT_NOTE_SIZE, "%s%s%s%s", worker_of(out, record), path_of(record),
                 is_dropped ? ", dropped: " : "", is_dropped ? record->drop_reason : "");
        return note;
}

static void print_time(FILE *file, uint64_t time_ns)
{
        const time_t seconds = (time_t)(time_ns / NS_PER_S);
        struct tm local = {0};

        localtime_r(&seconds, &local);
        fprintf(file, "%02d:%02d:%02d.%06u", local.tm_hour, local.tm_min, local.tm_sec,
                (unsigned)(time_ns % NS_PER_S / 1000));
}

static void print_client(FILE *file, const struct capture_flow *flow)
{
        char text[INET6_ADDRSTRLEN];

        if (flow->ip_version == 0)
                fputs(" -", file);
        else if (flow->ip_version == 4)
                fprintf(file, " %s", inet_ntop(AF_INET, flow->client.address, text, sizeof(text)));
        else
                fprintf(file, " [%s]",
                        inet_ntop(AF_INET6, flow->client.address, text, sizeof(text)));
        if (flow->server.port != 0)
                fprintf(file, ":%u", flow->client.port);
}

static void print_rr(FILE *file, const struct capture_packet *answer, const struct dissect_rr *rr)
{
        const uint8_t *data = dissect_message(answer) + rr->data;
        const uint8_t *fields = dns_type_fields(rr->type);
        const bool is_name = fields[0] == DNS_FIELD_NAME && fields[1] == DNS_FIELD_END;
        const unsigned length = rr->end - rr->data;
        char text[DISSECT_NAME_SIZE];

        if ((rr->type == DNS_TYPE_A && length == 4) || (rr->type == DNS_TYPE_AAAA && length == 16))
                fprintf(file, " %s",
                        inet_ntop(length == 4 ? AF_INET : AF_INET6, data, text, sizeof(text)));
        else if (rr->type == DNS_TYPE_SRV && dissect_name(answer, rr->data + SRV_TARGET, text))
                fprintf(file, " %s:%u", text, load_be16(data + SRV_PORT));
        else if (is_name && dissect_name(answer, rr->data, text))
                fprintf(file, " %s", text);
        else
                fprintf(file, " %s", dns_type_text(rr->type, text));
}

static void print_answer(FILE *file, const struct capture_packet *answer)
{
        const int rcode = dissect_rcode(answer), count = dissect_answer_count(answer);
        struct dissect_rr rr = {0};
        char text[DNS_MNEMONIC_SIZE];

        fprintf(file, " %s", dns_rcode_text((uint16_t)rcode, "RCODE", text));
        if (dissect_is_truncated(answer))
                fputs(" truncated", file);
        for (int i = 0; i < count && i < ANSWERS_SHOWN && dissect_next_rr(answer, &rr); i++)
                print_rr(file, answer, &rr);
        if (count > ANSWERS_SHOWN)
                fprintf(file, " +%d more", count - ANSWERS_SHOWN);
}

static void write_line(struct capture_output *out, const struct capture_record *record)
{
        char name[DISSECT_NAME_SIZE], text[DNS_MNEMONIC_SIZE];
        const int type = dissect_question(&record->query, name);
        FILE *file = out->file;

        print_time(file, record->asked_ns);
        print_client(file, &record->flow);
        if (type >= 0)
                fprintf(file, " %s %s", name, dns_type_text((uint16_t)type, text));
        else
                fprintf(file, " (%d bytes, no question)",
                        record->query.length + record->query.cut_length);
        if (record->drop_reason != NULL) {
                fprintf(file, " -> DROPPED %s (", record->drop_reason);
        } else {
                fputs(" ->", file);
                print_answer(file, &record->answer);
                fprintf(file, " (%u B, %.3f ms, ", record->answer.message_length,
                        (double)(int64_t)(record->ended_ns - record->asked_ns) / 1e6);
        }
        fprintf(file, "%s%s)\n", worker_of(out, record), path_of(record));
}

const struct capture_format format_text = {.name = "text", .write = write_line};
