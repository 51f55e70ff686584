// What a network card needs before DPDK can open it: its driver, a binding, and rights.

#include <linux/capability.h>

#include "control/agent/doctor/doctor_internal.h"

#define NAME(device) (int)strcspn((device)->name, ","), (device)->name

static bool is_bound_to(const struct doctor_device *device, const char *driver)
{
        return strstr(device->kernel_driver, driver) != NULL;
}

static bool is_bifurcated(const struct doctor_device *device)
{
        return device->card.known != NULL ? device->card.known->is_bifurcated
                                          : is_bound_to(device, "mlx");
}

static void advise_binding(struct doctor_report *report, const struct doctor_device *device)
{
        const struct doctor_facts *facts = report->facts;
        const bool has_vfio = facts->has_iommu || !facts->lacks_noiommu_mode;
        // uio_pci_generic knows only the old interrupt lines, which VFs and clouds' cards lack.
        const char *driver = has_vfio                  ? "vfio-pci"
                             : device->card.lacks_intx ? "igb_uio"
                                                       : "uio_pci_generic";
        const char *first = "";

        if (!facts->has_iommu && has_vfio)
                first = "sudo modprobe vfio && echo 1 | sudo tee "
                        "/sys/module/vfio/parameters/enable_unsafe_noiommu_mode && ";
        else if (!has_vfio && device->card.lacks_intx)
                first = "sudo apt-get install dpdk-kmods-dkms linux-headers-$(uname -r) && ";
        doctor_find(report, DOCTOR_FAILURE,
                    "%.*s is not bound to %s. Binding takes it from the kernel%s.", NAME(device),
                    driver,
                    facts->has_iommu ? "" : ", and without an IOMMU lets it write to all memory");
        doctor_fix(report, "%ssudo modprobe %s && sudo dpdk-devbind.py --bind=%s %.*s", first,
                   driver, driver, NAME(device));
}

static bool judge_binding(struct doctor_report *report, const struct doctor_device *device)
{
        if (device->is_vmbus) {
                if (is_bound_to(device, "uio_hv_generic"))
                        return true;
                doctor_find(
                    report, DOCTOR_FAILURE,
                    "%.*s is not bound to uio_hv_generic. Binding takes it from the kernel.",
                    NAME(device));
                doctor_fix(report, "sudo driverctl -b vmbus set-override %s uio_hv_generic",
                           device->card.address);
        } else if (is_bifurcated(device)) {
                if (is_bound_to(device, "mlx") && !device->card.lacks_verbs)
                        return true;
                doctor_find(report, DOCTOR_FAILURE,
                            "%.*s needs the kernel's drivers mlx5_core and mlx5_ib, not vfio-pci.",
                            NAME(device));
                doctor_fix(report,
                           "sudo modprobe -a mlx5_ib ib_uverbs && sudo dpdk-devbind.py "
                           "--bind=mlx5_core %s",
                           device->card.address);
        } else if (is_bound_to(device, "vfio") || is_bound_to(device, "uio")) {
                return true;
        } else {
                advise_binding(report, device);
        }
        return false;
}

// Without an IOMMU the card needs physical addresses, which only CAP_SYS_ADMIN may read.
static bool judge_physical_addresses(struct doctor_report *report,
                                     const struct doctor_device *device)
{
        const struct doctor_facts *facts = report->facts;
        const bool has_rights =
            doctor_is_capable(facts, CAP_SYS_ADMIN) &&
            (!device->card.is_noiommu || doctor_is_capable(facts, CAP_SYS_RAWIO));

        if (!device->card.is_noiommu && !is_bound_to(device, "uio"))
                return true;
        if (facts->huge_wanted_mb == 0) {
                doctor_find(report, DOCTOR_FAILURE,
                            "%.*s is used without an IOMMU, which needs huge pages.", NAME(device));
                doctor_fix(report,
                           "grep -r -e --no-huge /etc/lictor.d  # take it out of dataplane.eal");
                return false;
        }
        doctor_find(
            report, has_rights ? DOCTOR_NOTE : DOCTOR_FAILURE,
            "%.*s is used without an IOMMU, so the agent needs CAP_SYS_ADMIN%s and %s%s. The "
            "packaged service gets them from a drop-in.",
            NAME(device), device->card.is_noiommu ? ", CAP_SYS_RAWIO" : "", device->card.file,
            has_rights ? "" : ", and this process has less");
        doctor_fix(report,
                   "sudo install -D -m 644 -t /etc/systemd/system/lictor.service.d "
                   "/usr/share/lictor/no_iommu.conf && sudo systemctl daemon-reload && sudo "
                   "systemctl restart lictor");
        return has_rights;
}

static bool judge_rights(struct doctor_report *report, const struct doctor_device *device)
{
        if (is_bifurcated(device) && !doctor_is_capable(report->facts, CAP_NET_RAW)) {
                doctor_find(report, DOCTOR_FAILURE, "%.*s needs CAP_NET_RAW.", NAME(device));
                doctor_fix_ambient(report, "+net_admin,+net_raw,+ipc_lock,+net_bind_service");
                return false;
        }
        if (!device->card.is_denied)
                return true;
        doctor_find(report, DOCTOR_FAILURE, "This user may not open the files of %.*s.",
                    NAME(device));
        if (device->is_pci && is_bound_to(device, "uio"))
                doctor_fix(report,
                           "sudo chown USER %s /sys/bus/pci/devices/%s/config "
                           "/sys/bus/pci/devices/%s/resource?*",
                           device->card.file, device->card.address, device->card.address);
        else
                doctor_fix(report, "sudo chown USER %s  # a udev rule makes that last",
                           device->card.file);
        return false;
}

bool doctor_judge_card(struct doctor_report *report, const struct doctor_device *device)
{
        const struct card *known = device->card.known;

        if (known != NULL && known->trap != NULL) {
                doctor_find(report, DOCTOR_NOTE, "%.*s: %s. %s", NAME(device), known->name,
                            known->trap);
                doctor_fix(report, "%s", known->remedy);
        }
        if (known != NULL && device->card.lacks_library) {
                doctor_find(report, DOCTOR_FAILURE,
                            "DPDK's driver librte_net_%s for %.*s is not installed.",
                            known->library, NAME(device));
                doctor_fix(report, "sudo apt-get install '^librte-net-%s-?[0-9]+$'",
                           known->library);
                return false;
        }
        return judge_binding(report, device) && judge_physical_addresses(report, device) &&
               judge_rights(report, device);
}
