#include "bench/mix.h"

#include <arpa/inet.h>
#include <err.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lictor/bytes.h"

static void *allocate(size_t count, size_t size)
{
        void *memory = calloc(count + 1, size);

        if (memory == NULL)
                err(1, "no room for the mix");
        return memory;
}

// The result lasts until the next call.
static const char *read_word(FILE *text, size_t length_max)
{
        static char word[256];

        if (fscanf(text, "%255s", word) != 1 || strlen(word) > length_max)
                errx(1, "%s ended early or printed too long a word", MIX_SCRIPT);
        return word;
}

static uint32_t read_number(FILE *text, uint32_t max)
{
        const unsigned long number = strtoul(read_word(text, 10), NULL, 10);

        if (number > max)
                errx(1, "%s printed %lu where at most %u fits", MIX_SCRIPT, number, max);
        return (uint32_t)number;
}

static void read_name(FILE *text, char *name, size_t size)
{
        snprintf(name, size, "%s", read_word(text, size - 1));
}

static void read_catalog(FILE *text, struct mix *mix)
{
        static char words[ARRAY_LEN(mix->meta)][2][64];

        for (uint32_t i = 0; i < mix->meta_count; i++) {
                read_name(text, words[i][0], sizeof(words[i][0]));
                read_name(text, words[i][1], sizeof(words[i][1]));
                // A value follows "=", so that an empty one is a word too.
                mix->meta[i] = (struct lictor_meta){words[i][0], words[i][1] + 1};
        }
        mix->nodes = allocate(mix->node_count, sizeof(*mix->nodes));
        for (struct mix_node *node = mix->nodes; node < mix->nodes + mix->node_count; node++) {
                read_name(text, node->name, sizeof(node->name));
                node->address.family = 4;
                if (inet_pton(AF_INET, read_word(text, INET_ADDRSTRLEN), node->address.bytes) != 1)
                        errx(1, "%s has no IPv4 address", node->name);
        }
        mix->services = allocate(mix->service_count, sizeof(*mix->services));
        for (uint32_t i = 0; i < mix->service_count; i++) {
                struct mix_service *service = &mix->services[i];

                read_name(text, service->name, sizeof(service->name));
                service->instance_count = read_number(text, MIX_INSTANCES_MAX);
                service->nodes = allocate(service->instance_count, sizeof(*service->nodes));
                for (uint32_t k = 0; k < service->instance_count; k++)
                        service->nodes[k] = read_number(text, mix->node_count - 1);
        }
}

static unsigned hex_digit(char digit)
{
        return (unsigned)(digit <= '9' ? digit - '0' : digit - 'a' + 10);
}

static void read_question(FILE *text, const struct mix *mix, struct mix_question *question)
{
        question->kind = (uint8_t)read_number(text, MIX_MISS);
        question->service = read_number(text, mix->service_count - 1);
        question->has_edns = read_number(text, 1) == 1;
        question->is_ipv6 = read_number(text, 1) == 1;
        for (const char *hex = read_word(text, 2 * MIX_MESSAGE_MAX); *hex != '\0'; hex += 2)
                question->message[question->length++] =
                    (uint8_t)(hex_digit(hex[0]) << 4 | hex_digit(hex[1]));
}

static FILE *start_script(uint32_t service_count, uint32_t question_count, pid_t *pid)
{
        char script[] = MIX_SCRIPT, services[16], questions[16];
        char *const words[] = {script, services, questions, NULL};
        posix_spawn_file_actions_t actions;
        int ends[2];
        FILE *text;

        snprintf(services, sizeof(services), "%u", service_count);
        snprintf(questions, sizeof(questions), "%u", question_count);
        if (pipe(ends) < 0 || posix_spawn_file_actions_init(&actions) != 0 ||
            posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO) != 0 ||
            posix_spawn_file_actions_addclose(&actions, ends[0]) != 0 ||
            posix_spawn(pid, script, &actions, NULL, words, environ) != 0 ||
            (text = fdopen(ends[0], "r")) == NULL)
                errx(1, "cannot run %s", script);
        posix_spawn_file_actions_destroy(&actions);
        close(ends[1]);
        return text;
}

const struct mix *mix_load(uint32_t service_count, uint32_t question_count)
{
        struct mix *mix = allocate(1, sizeof(*mix));
        pid_t pid;
        FILE *text = start_script(service_count, question_count, &pid);

        mix->meta_count = read_number(text, ARRAY_LEN(mix->meta));
        mix->node_count = read_number(text, UINT32_MAX);
        mix->service_count = read_number(text, service_count);
        mix->question_count = read_number(text, question_count);
        mix->port = (uint16_t)read_number(text, UINT16_MAX);
        read_catalog(text, mix);
        mix->questions = allocate(mix->question_count, sizeof(*mix->questions));
        for (uint32_t i = 0; i < mix->question_count; i++)
                read_question(text, mix, &mix->questions[i]);
        fclose(text);
        waitpid(pid, NULL, 0);
        return mix;
}

struct lictor_service mix_service(const struct mix *mix, uint32_t number,
                                  struct lictor_instance instances[static MIX_INSTANCES_MAX])
{
        const struct mix_service *service = &mix->services[number];

        for (uint32_t i = 0; i < service->instance_count; i++) {
                const struct mix_node *node = &mix->nodes[service->nodes[i]];

                instances[i] = (struct lictor_instance){.node = node->name,
                                                        .ipv4 = node->address,
                                                        .any = node->address,
                                                        .port = mix->port,
                                                        .weight = 1,
                                                        .meta = mix->meta,
                                                        .meta_count = mix->meta_count};
        }
        return (struct lictor_service){.kind = LICTOR_SERVICE,
                                       .name = service->name,
                                       .tag = "",
                                       .instances = instances,
                                       .instance_count = service->instance_count};
}
