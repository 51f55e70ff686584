#ifndef LICTOR_BOND_H
#define LICTOR_BOND_H

/**
 * The members of a port of DPDK's bonding driver. The driver follows the links that members report.
 * A virtual device whose kernel interface is down, or whose peer has gone, is taken out of the bond
 * here, and opened anew when it is back. context  the thread that opens or keeps the port.
 */

#include <stdbool.h>
#include <stdint.h>

#include "dataplane/packet/announce_timer.h"
#include "dataplane/port/port_error.h"

#define BOND_MEMBER_MAX 8u

struct bond_config {
        bool is_lacp;               /* else active-backup */
        const char *const *members; /* devargs or PCI addresses */
        size_t member_count;        /* 0: no bond */
};

struct bond;

/** Opens nothing. returns  a bond to be given to free(), or NULL with the error line written. */
struct bond *bond_create(const struct bond_config *config, const struct port_error *error);

/**
 * Make the device, to be configured and started like any other: the first time with all members,
 * later with those that are there. bond_close_members follows its closing, also after a failure.
 * @mac     NULL: the first member's.
 * returns  0, or a negative errno with the error line written.
 */
int bond_open(struct bond *bond, const char *name, const uint8_t *mac,
              const struct port_error *error);
void bond_close_members(struct bond *bond);

/** Whether bond_open would find a member. */
bool bond_is_back(const struct bond *bond);

/** Replace the members of an open bond that went away. returns  a bit for each that has traffic. */
unsigned bond_keep(struct bond *bond);

/** As of the last bond_keep. */
enum announce_link bond_link(const struct bond *bond);

/** DPDK's IDs of the members that are cards and can be configured now. returns  how many. */
size_t bond_cards(const struct bond *bond, uint16_t ids[BOND_MEMBER_MAX]);

#endif
