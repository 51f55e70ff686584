// Publishes a service, answers one query in memory, and prints the address.
//
//      c++ lookup.cpp $(pkg-config --cflags --libs lictor-dataplane) && ./a.out

#include <lictor/answer.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>
#include <memory>
#include <system_error>

using Dataplane = std::unique_ptr<lictor_dataplane, decltype(&lictor_dataplane_destroy)>;

// Makes its thread a reader for as long as it lives.
struct Reader {
        Reader()
        {
                lictor_reader_register();
        }
        ~Reader()
        {
                lictor_reader_unregister();
        }
        Reader(const Reader &) = delete;
        Reader &operator=(const Reader &) = delete;
};

static void check(int result)
{
        if (result < 0)
                throw std::system_error(-result, std::generic_category());
}

static Dataplane publish()
{
        lictor_zone zone{};
        zone.domain = "example";
        lictor_dataplane *created;
        check(lictor_dataplane_create(&zone, &created));
        Dataplane dp(created, lictor_dataplane_destroy);

        lictor_instance instance{};
        instance.ipv4 = {4, {192, 0, 2, 7}};
        lictor_service web{};
        web.name = "web";
        web.instances = &instance;
        web.instance_count = 1;
        check(lictor_service_set(dp.get(), &web));
        lictor_commit(dp.get());
        return dp;
}

int main()
{
        static const char query[] = "\0\1\0\0\0\1\0\0\0\0\0\0" // ID 1, one question
                                    "\3web\7service\7example\0"
                                    "\0\1\0\1"; // type A, class IN
        const Dataplane dp = publish();
        const Reader reader;
        std::array<uint8_t, 512> buffer{};
        lictor_message message{buffer.data(), sizeof(query) - 1, buffer.size(), {}};
        uint64_t random = 1;
        const auto now_s = static_cast<uint32_t>(std::time(nullptr));

        std::copy_n(query, message.length, buffer.begin());
        if (lictor_answer(dp.get(), LICTOR_UDP, &random, now_s, &message, 1) != 1)
                return 1;
        const uint8_t *address = &buffer[message.length - 4];
        std::printf("%d.%d.%d.%d\n", address[0], address[1], address[2], address[3]);
}
