#include "dataplane/packet/announce_timer.h"

// Frames get lost: RFC 4861 10 has three advertisements, a second apart; ARP gets as many.
#define ANNOUNCEMENT_COUNT       3u
#define ANNOUNCEMENT_INTERVAL_MS 1000u
// No more often than this is an address defended (RFC 5227 2.4).
#define DEFENCE_INTERVAL_MS 10000u
// Each announcement asks who else has the address: three without an answer end the dispute.
#define CONTEST_MS         (3u * DEFENCE_INTERVAL_MS)
#define REOPEN_INTERVAL_MS 1000u
#define CARD_INTERVAL_MS   400u

void announce_timer_postpone(struct announce_timer *p, uint64_t now_ms)
{
        p->reopen_ms = now_ms + REOPEN_INTERVAL_MS;
}

void announce_timer_postpone_card(struct announce_timer *p, uint64_t now_ms)
{
        p->reopen_ms = now_ms + CARD_INTERVAL_MS;
}

bool announce_timer_is_contested(const struct announce_timer *p, uint64_t now_ms)
{
        return now_ms < p->contested_ms;
}

static void change_link(struct announce_timer *p, uint64_t now_ms, enum announce_link link)
{
        if (p->link == ANNOUNCE_TIMER_UP)
                p->losses++;
        if (link == ANNOUNCE_TIMER_UP) {
                p->announcements_left = ANNOUNCEMENT_COUNT;
                p->announce_ms = now_ms;
        }
        p->link = link;
}

enum announce_action announce_timer_step(struct announce_timer *p, uint64_t now_ms,
                                         enum announce_link link, bool is_contested)
{
        if (link != p->link)
                change_link(p, now_ms, link);
        if (is_contested)
                p->contested_ms = now_ms + CONTEST_MS;
        if (link == ANNOUNCE_TIMER_GONE && now_ms >= p->reopen_ms)
                return ANNOUNCE_TIMER_REOPEN;
        if (link != ANNOUNCE_TIMER_UP || now_ms < p->announce_ms ||
            (p->announcements_left == 0 && !announce_timer_is_contested(p, now_ms)))
                return ANNOUNCE_TIMER_REST;
        if (p->announcements_left > 0)
                p->announcements_left--;
        p->announce_ms =
            now_ms + (p->announcements_left > 0 ? ANNOUNCEMENT_INTERVAL_MS : DEFENCE_INTERVAL_MS);
        return ANNOUNCE_TIMER_ANNOUNCE;
}

void announce_timer_renew(struct announce_timer *p)
{
        p->announcements_left = ANNOUNCEMENT_COUNT;
        p->announce_ms = 0;
}
