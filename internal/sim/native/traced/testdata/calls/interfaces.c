// The list of network interfaces, and glibc's resolver. Only the loopback interface is the same everywhere.
#include "check.h"
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netdb.h>

static const char *text(struct sockaddr *a) { return inet_ntoa(((struct sockaddr_in *)a)->sin_addr); }

// link_answer returns the type of netlink's answer to a request for one link.
static int link_answer(int index) {
	struct { struct nlmsghdr h; struct ifinfomsg link; char rest[4096]; } m = {{32, RTM_GETLINK, NLM_F_REQUEST}, {.ifi_index = index}};
	int s = socket(AF_NETLINK, SOCK_RAW, NETLINK_ROUTE);
	return write(s, &m, m.h.nlmsg_len), read(s, &m, sizeof m), m.h.nlmsg_type;
}

int main(void) {
	SHOW(link_answer(1)), SHOW(link_answer(1 << 30));

	struct ifaddrs *all;
	SHOW(getifaddrs(&all));
	for (struct ifaddrs *i = all; i; i = i->ifa_next) {
		if (strcmp(i->ifa_name, "lo") || i->ifa_addr->sa_family == AF_INET6) continue;
		printf("%d %#x\n", i->ifa_addr->sa_family, i->ifa_flags);
		if (i->ifa_addr->sa_family == AF_INET) puts(text(i->ifa_addr)), puts(text(i->ifa_netmask));
	}
	SHOW(if_nametoindex("lo")), SHOW(if_nametoindex("none")), puts(if_indextoname(1, (char[IF_NAMESIZE]){0}));

	int s = socket(AF_INET, SOCK_DGRAM, 0);
	struct ifreq r = {"lo"}, list[1];
	struct ifconf c = {sizeof list, {.ifcu_req = list}};
	SHOW(ioctl(s, SIOCGIFFLAGS, &r)), SHOW(r.ifr_flags), SHOW(ioctl(s, SIOCGIFMTU, &r)), SHOW(r.ifr_mtu);
	SHOW(ioctl(s, SIOCGIFHWADDR, &r)), SHOW(r.ifr_hwaddr.sa_family), SHOW(ioctl(s, SIOCGIFNETMASK, &r)), puts(text(&r.ifr_addr));
	SHOW(ioctl(s, SIOCGIFCONF, &c)), SHOW(c.ifc_len), puts(list->ifr_name), puts(text(&list->ifr_addr));

	struct sockaddr_in at = {AF_INET, htons(9), {htonl(INADDR_LOOPBACK)}};
	SHOW(connect(s, (void *)&at, sizeof at)), SHOW(connect(s, &(struct sockaddr){AF_UNSPEC}, sizeof at));
	SHOW(getpeername(s, (void *)&at, &(socklen_t){sizeof at}));

	struct addrinfo *found;
	SHOW(getaddrinfo("127.0.0.1", "80", &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found)), puts(text(found->ai_addr));
}
