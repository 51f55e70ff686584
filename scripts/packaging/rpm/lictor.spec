# Run by scripts/package, which defines lictor_version, lictor_source and lictor_build, a folder that
# it has built, and lictor_libdir, that folder's CMAKE_INSTALL_LIBDIR. --without dpdk is for a folder
# with LICTOR_DPDK=OFF.
%bcond_without dpdk

# There are no sources in the build folder of rpmbuild to make one from.
%global debug_package %{nil}
# The man pages are compressed below: rpm 4.18's script for that fails where /bin/sh is dash.
%global __brp_compress %{nil}
%{!?_unitdir:%global _unitdir /usr/lib/systemd/system}
%{!?_sysusersdir:%global _sysusersdir /usr/lib/sysusers.d}

Name:           lictor
Version:        %{lictor_version}
Release:        1%{?dist}
Summary:        Service discovery with Consul's API and a DPDK data plane
License:        Apache-2.0 AND MIT
# Libraries that are loaded by name, which rpm cannot find in the program.
Requires:       procps-ng %(awk '{ printf "%%s()(64bit) ", $2 }' "%{lictor_build}/dlopen_libraries.txt")
Requires(pre):  shadow-utils
Recommends:     ca-certificates
%{?systemd_ordering}

%description
Programs register themselves and their health checks over HTTP, and others
look them up by DNS or HTTP. This package has the agent, its web page and the
command line.

%package answer
Summary:        DNS answers for service discovery without DPDK

%description answer
A library that answers DNS queries for services and nodes in plain buffers.

%package answer-devel
Summary:        Development files for lictor-answer
Requires:       %{name}-answer%{?_isa} = %{version}-%{release}

%description answer-devel
Headers, the static library and examples in C and C++.

%if %{with dpdk}
%package dataplane
Summary:        DNS responder for DPDK programs

%description dataplane
A library that answers DNS queries for services and nodes in DPDK's buffers.

%package dataplane-devel
Summary:        Development files for lictor-dataplane
Requires:       %{name}-dataplane%{?_isa} = %{version}-%{release}
Requires:       %{name}-answer-devel%{?_isa} = %{version}-%{release}

%description dataplane-devel
The responder's header, the static library and examples in C and C++.
%endif

%install
DESTDIR=%{buildroot} "%{lictor_source}/scripts/packaging/keep_manifests" "%{lictor_build}" \
        cmake --install "%{lictor_build}" --prefix %{_prefix}
cd %{buildroot}
if [ %{_prefix}/%{lictor_libdir} != %{_libdir} ]; then
        mkdir -p .%{_libdir}
        mv .%{_prefix}/%{lictor_libdir}/liblictor-* .%{_prefix}/%{lictor_libdir}/pkgconfig .%{_libdir}
fi
gzip -9n .%{_datadir}/man/man?/*
chmod 755 .%{_libdir}/*.so.*
sed -i 's|^prefix=.*|prefix=%{_prefix}|; s|^libdir=.*|libdir=%{_libdir}|' .%{_libdir}/pkgconfig/*.pc
install -D -m 644 -t .%{_sysconfdir}/lictor.d .%{_datadir}/lictor/lictor.hcl
install -D -m 644 "%{lictor_source}/scripts/packaging/rpm/lictor.sysusers" .%{_sysusersdir}/lictor.conf
install -D -m 644 -t .%{_datadir}/licenses/lictor "%{lictor_source}/LICENSE"
mkdir -p var/lib/lictor var/log/lictor

%pre
getent passwd lictor >/dev/null ||
        useradd --system --user-group --home-dir /var/lib/lictor --shell /sbin/nologin lictor

%post
%{?systemd_post:%systemd_post lictor.service}
# Not on upgrades: it would shut out clients that use a host name.
if [ "$1" = 1 ] && [ ! -e %{_sysconfdir}/lictor.d/allowed-hosts.hcl ]; then
        install -m 644 %{_datadir}/lictor/allowed-hosts.hcl %{_sysconfdir}/lictor.d/
fi
:

%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
        systemctl --no-reload disable --now lictor.service
fi
:

# After an upgrade the running agent hands over to the new program. If that fails (status 1) it
# serves on, which is better than a restart into a version that does not start.
%postun
%{?systemd_postun:%systemd_postun lictor.service}
if [ "$1" -ge 1 ] && [ -d /run/systemd/system ]; then
        systemctl daemon-reload
        pid=$(systemctl show --property=MainPID --value lictor.service)
        if [ "${pid:-0}" != 0 ]; then
                lictor upgrade -pid "$pid"
                case $? in
                0) ;;
                1) echo "The previous Lictor is still running. Mend the cause, then: lictor upgrade -pid $pid" >&2 ;;
                *) systemctl try-restart lictor.service ;;
                esac
        fi
fi
:

%files
%license %{_datadir}/licenses/lictor
%doc %{_datadir}/doc/lictor
%{_bindir}/lictor
%{_unitdir}/lictor.service
%{_sysusersdir}/lictor.conf
%{_datadir}/lictor
%{_datadir}/bash-completion
%{_datadir}/fish
%{_datadir}/zsh
%{_mandir}/man1/lictor*.1*
%{_mandir}/man5/lictor.hcl.5*
# The configuration may hold keys and tokens.
%dir %attr(750, root, lictor) %{_sysconfdir}/lictor.d
%config(noreplace) %{_sysconfdir}/lictor.d/lictor.hcl
%dir %attr(700, lictor, lictor) /var/lib/lictor
%dir %attr(750, lictor, lictor) /var/log/lictor

%files answer
%license %{_datadir}/licenses/lictor
%{_libdir}/liblictor-answer.so.0*

%files answer-devel
%doc %{_datadir}/doc/liblictor-answer-dev
%{_includedir}/lictor
%{_libdir}/liblictor-answer.a
%{_libdir}/liblictor-answer.so
%{_libdir}/pkgconfig/lictor-answer.pc

%if %{with dpdk}
%exclude %{_includedir}/lictor/responder.h

%files dataplane
%license %{_datadir}/licenses/lictor
%{_libdir}/liblictor-dataplane.so.0*

%files dataplane-devel
%doc %{_datadir}/doc/liblictor-dataplane-dev
%{_includedir}/lictor/responder.h
%{_libdir}/liblictor-dataplane.a
%{_libdir}/liblictor-dataplane.so
%{_libdir}/pkgconfig/lictor-dataplane.pc
%endif
