// Bounds the open calls to each service, so that one that hangs delays only its own sagas.
//
//   ServiceShares::Ticket ticket = shares.TryTake("https://pay.example.org/charge");
//   if (ticket == nullptr) ... try again later ...
//
// Nothing waits here, because a waiting runner would keep the runners of other sagas from working.
#ifndef QUADRAFT_NODE_SAGA_SERVICE_SHARES_H_
#define QUADRAFT_NODE_SAGA_SERVICE_SHARES_H_

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace quadraft::node::saga {

class ServiceShares {
 public:
  // The call counts as open until its ticket is destroyed.
  using Ticket = std::shared_ptr<const void>;

  explicit ServiceShares(size_t calls_max) : calls_max_(calls_max) {}

  // Returns null if the service has `calls_max` open calls. A service is the part of an absolute
  // URL before its path.
  Ticket TryTake(std::string_view url) {
    std::erase_if(open_, [](const auto& service) { return service.second.use_count() == 1; });
    const std::string_view service = url.substr(0, url.find('/', url.find("//") + 2));
    const Ticket& ticket =
        open_.try_emplace(std::string(service), std::make_shared<bool>()).first->second;
    return static_cast<size_t>(ticket.use_count()) > calls_max_ ? nullptr : ticket;
  }

 private:
  const size_t calls_max_;
  // The tickets of a service are copies of its entry.
  std::map<std::string, Ticket> open_;
};

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_SERVICE_SHARES_H_
