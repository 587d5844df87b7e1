// The linearizability checker accepts one history of a register and rejects another.
#include "jepsen/linear/checker.h"

#include <iostream>
#include <string_view>

#include "jepsen/history/read_history.h"
#include "jepsen/linear/model.h"

namespace jepsen = quadraft::jepsen;

// The read overlaps the write, so it may return the old value.
constexpr std::string_view kConcurrentRead = R"(
  {:process 0, :type :invoke, :f :write, :value 1}
  {:process 0, :type :ok,     :f :write, :value 1}
  {:process 0, :type :invoke, :f :write, :value 2}
  {:process 1, :type :invoke, :f :read,  :value nil}
  {:process 0, :type :ok,     :f :write, :value 2}
  {:process 1, :type :ok,     :f :read,  :value 1})";

// The read begins after the write was acknowledged, and still returns the old value.
constexpr std::string_view kStaleRead = R"(
  {:process 0, :type :invoke, :f :write, :value 1}
  {:process 0, :type :ok,     :f :write, :value 1}
  {:process 0, :type :invoke, :f :write, :value 2}
  {:process 0, :type :ok,     :f :write, :value 2}
  {:process 1, :type :invoke, :f :read,  :value nil}
  {:process 1, :type :ok,     :f :read,  :value 1})";

int main() {
  for (const std::string_view text : {kConcurrentRead, kStaleRead}) {
    const auto history = jepsen::ReadHistory(text);
    if (!history.ok()) {
      std::cerr << history.status() << "\n";
      return 1;
    }
    const jepsen::CheckResult result =
        jepsen::CheckLinearizable(*history, *jepsen::CasRegisterModel());
    std::cout << jepsen::Name(result.verdict) << "\n";
  }
}
