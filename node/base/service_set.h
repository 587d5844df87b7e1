// Owns a node's services and HTTP handlers, and finds each by its type.
//
//   Feeds& feeds = services.Add<Feeds>(context);
//   services.Get<Feeds>();  // Returns the same object.
//   for (const auto& service : services.hooks()) service->Start();
//
// An object may use any other one, but not in its destructor.
#ifndef QUADRAFT_NODE_BASE_SERVICE_SET_H_
#define QUADRAFT_NODE_BASE_SERVICE_SET_H_

#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/base/check.h"
#include "node/base/service.h"

namespace quadraft::node {

class ServiceSet {
 public:
  // Constructs the only object of the type T. If that is a Service, the node calls its hooks.
  template <typename T, typename... Arguments>
  T& Add(Arguments&&... arguments) {
    return Own(std::make_unique<T>(std::forward<Arguments>(arguments)...));
  }
  // Does the same for a class that is constructed from its `Parts`.
  template <typename T>
  T& Add(typename T::Parts parts) {
    return Own(std::make_unique<T>(std::move(parts)));
  }

  // Makes an object known as T, which may be one of its interfaces. The caller still owns it.
  template <typename T>
  void Lend(T& object) {
    const bool is_new = by_type_.emplace(&kTypeKey<T>, &object).second;
    QR_CHECK(is_new);
  }

  // Returns null if the node has no such object.
  template <typename T>
  T* Find() const {
    const auto found = by_type_.find(&kTypeKey<T>);
    return found == by_type_.end() ? nullptr : static_cast<T*>(found->second);
  }
  template <typename T>
  T& Get() const {
    T* const object = Find<T>();
    QR_CHECK(object != nullptr);
    return *object;
  }

  // Returns the services in the order in which they were added.
  const Services& hooks() const { return hooks_; }

 private:
  template <typename T>
  T& Own(std::unique_ptr<T> object) {
    T& added = *object;
    Lend(added);
    if constexpr (std::is_base_of_v<Service, T>) {
      hooks_.push_back(std::move(object));
    } else {
      others_.push_back(std::move(object));
    }
    return added;
  }

  // The address of this constant stands for T, which may be incomplete.
  template <typename T>
  static constexpr char kTypeKey = 0;

  absl::flat_hash_map<const char*, void*> by_type_;
  Services hooks_;
  std::vector<std::shared_ptr<void>> others_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_SERVICE_SET_H_
