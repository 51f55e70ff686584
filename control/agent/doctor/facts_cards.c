// Facts about network cards, and about the kernel's ways to hand one to DPDK.

#include <glob.h>
#include <libgen.h>
#include <stdlib.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "control/agent/doctor/doctor_internal.h"
#include "dataplane/port/ethdev/device_backing.h"
#include "dataplane/port/ethdev/eal.h"

#define PATH_SIZE 256u

// The last part of the first path that matches, with links followed; "" if there is none.
static char *find_name(const char *folder, const char *pattern, char out[32])
{
        char path[PATH_SIZE], real[PATH_MAX];
        glob_t found;

        snprintf(path, sizeof(path), "%s/%s", folder, pattern);
        *out = '\0';
        if (glob(path, 0, NULL, &found) == 0 && realpath(found.gl_pathv[0], real) != NULL)
                snprintf(out, 32, "%.31s", basename(real));
        globfree(&found);
        return out;
}

static unsigned long read_number(const char *folder, const char *name)
{
        char path[PATH_SIZE], text[32];

        snprintf(path, sizeof(path), "%s/%s", folder, name);
        return strtoul(doctor_read_file(path, text, sizeof(text)), NULL, 0);
}

// The parameter shows only once the module is loaded; before that the kernel's configuration tells.
static bool has_noiommu_mode(void)
{
        struct utsname kernel;
        char path[PATH_SIZE], line[256];
        bool is_found = false;
        FILE *file;

        if (access("/sys/module/vfio/parameters/enable_unsafe_noiommu_mode", F_OK) == 0)
                return true;
        if (access("/sys/module/vfio", F_OK) == 0 || uname(&kernel) < 0)
                return false;
        snprintf(path, sizeof(path), "/boot/config-%s", kernel.release);
        file = fopen(path, "re");
        if (file == NULL)
                return false;
        while (!is_found && fgets(line, sizeof(line), file) != NULL)
                is_found = strcmp(line, "CONFIG_VFIO_NOIOMMU=y\n") == 0;
        fclose(file);
        return is_found;
}

static void examine_files(struct doctor_card *card, const char *folder, const char *driver)
{
        char name[32], path[PATH_SIZE];

        if (strstr(driver, "uio") != NULL) {
                snprintf(card->file, sizeof(card->file), "/dev/%s",
                         find_name(folder, "uio/uio*", name));
                snprintf(path, sizeof(path), "%s/config", folder);
                card->is_denied = access(path, F_OK) == 0 && access(path, W_OK) < 0;
        } else if (strstr(driver, "vfio") != NULL) {
                snprintf(card->file, sizeof(card->file), "/dev/vfio/noiommu-%s",
                         find_name(folder, "iommu_group", name));
                card->is_noiommu = access(card->file, F_OK) == 0;
                if (!card->is_noiommu)
                        snprintf(card->file, sizeof(card->file), "/dev/vfio/%s", name);
        } else {
                return;
        }
        card->is_denied |= access(card->file, R_OK | W_OK) < 0;
}

static void examine_card(struct doctor_device *device)
{
        struct doctor_card *card = &device->card;
        char name[32], folder[128];

        snprintf(folder, sizeof(folder), "/sys/bus/%s/devices/%s", device->is_pci ? "pci" : "vmbus",
                 device_bus_name(device->name, card->address));
        device->is_missing = access(folder, F_OK) < 0;
        if (device->is_missing)
                return;
        find_name(folder, "driver", device->kernel_driver);
        card->known = device->is_pci ? card_of_pci_id((uint16_t)read_number(folder, "vendor"),
                                                      (uint16_t)read_number(folder, "device"))
                                     : card_of_driver("net_netvsc");
        card->lacks_library = card->known != NULL && !eal_has_driver(card->known->library);
        card->lacks_intx =
            read_number(folder, "irq") == 0 || *find_name(folder, "physfn", name) != '\0';
        card->lacks_verbs = *find_name(folder, "infiniband_verbs/*", name) == '\0';
        examine_files(card, folder, device->kernel_driver);
}

void doctor_gather_facts_cards(struct doctor_facts *facts)
{
        char name[32];

        // Groups alone would not tell: vfio makes some up where there is no IOMMU.
        facts->has_iommu = *find_name("/sys/class/iommu", "*", name) != '\0';
        facts->lacks_noiommu_mode = !has_noiommu_mode();
        for (size_t i = 0; i < facts->device_count; i++)
                if (facts->devices[i].is_pci || facts->devices[i].is_vmbus)
                        examine_card(&facts->devices[i]);
}
