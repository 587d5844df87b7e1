#include "core/txn/testing/scenario.h"

#include <algorithm>
#include <charconv>
#include <memory>
#include <sstream>
#include <vector>

#include "core/txn/testing/cluster.h"

namespace quadraft::txn {
namespace {

enum class Mishap { kNone, kLost, kDoubled, kLate, kDeath };

StatusOr<PlanText> ParsePlan(const std::vector<std::string>& words) {
  if (words.size() < 5 || (words[2] != "parallel" && words[2] != "by-decision"))
    return InvalidArgument(words[0], " NAME parallel|by-decision [reads QUAD ...] writes QUAD ...");
  PlanText plan{.name = words[1],
                .mode = words[2] == "parallel" ? CommitMode::kParallel : CommitMode::kByDecision};
  std::vector<std::string>* quads = nullptr;
  for (size_t i = 3; i < words.size(); ++i) {
    if (words[i] == "reads" || words[i] == "writes") {
      quads = words[i] == "reads" ? &plan.reads : &plan.writes;
    } else if (quads == nullptr || words[i].size() != 2) {
      return InvalidArgument("no quad: ", words[i]);
    } else {
      quads->push_back(words[i]);
    }
  }
  if (plan.writes.empty()) return InvalidArgument(plan.name, " writes nothing");
  return plan;
}

class Runner {
 public:
  StatusOr<std::string> Run(const std::vector<std::string>& words) {
    if (words.empty()) return InvalidArgument("an empty command");
    const std::string& verb = words[0];
    const std::string argument = words.size() > 1 ? words[1] : "";
    if (verb == "shards") {
      shards_ =
          argument.size() == 1 && argument[0] > '0' && argument[0] < '9' ? argument[0] - '0' : 2;
      cluster_ = std::make_unique<Cluster>(shards_);
      late_.clear();
      names_.clear();
      return std::string();
    }
    if (cluster_ == nullptr) return InvalidArgument("'shards N' comes first");
    if (verb == "every") return Every(words);
    if (verb == "state") return cluster_->Describe();
    if (verb == "bag") {
      std::string list;
      for (const Cluster::Message& message : cluster_->bag)
        StrAppend(&list, message.Describe(), "\n");
      return list;
    }
    if (verb == "begin") {
      QR_ASSIGN_OR_RETURN(const PlanText plan, ParsePlan(words));
      names_.push_back(plan.name);
      cluster_->Begin(plan);
    } else if (verb == "deliver" || verb == "drop" || verb == "double" || verb == "late") {
      QR_RETURN_IF_ERROR(Messages(verb, argument));
    } else {
      QR_RETURN_IF_ERROR(Event(verb, argument, words));
    }
    std::string output = cluster_->TakeTrace();
    for (const std::string& name : names_) {
      const std::string wrong = cluster_->Disagreement(name);
      if (wrong.empty() || wrong == "locks are left" || !violation_.empty()) continue;
      violation_ = StrCat(name, ": ", wrong);
      StrAppend(&output, "VIOLATION ", violation_, "\n");
    }
    return output;
  }
  const std::string& violation() const { return violation_; }

 private:
  Status Event(const std::string& verb, const std::string& argument,
               const std::vector<std::string>& words) {
    const std::string second = words.size() > 2 ? words[2] : "";
    const bool known = std::find(names_.begin(), names_.end(),
                                 argument.substr(0, argument.find('@'))) != names_.end();
    if (verb == "settle") {
      cluster_->Settle();
    } else if (verb == "read" && argument.size() == 2) {
      cluster_->Read(argument);
    } else if (verb == "snapshot") {
      cluster_->Snapshot({words.begin() + 1, words.end()});
    } else if (verb == "write" && second.size() == 2) {
      cluster_->Write(argument, second);
    } else if (verb == "leader" && argument.size() == 1) {
      cluster_->ChangeLeader(argument[0]);
    } else if (verb == "forget") {
      uint64_t oldest = 0;
      std::from_chars(argument.data(), argument.data() + argument.size(), oldest);
      cluster_->Forget(Timestamp{oldest});
    } else if (verb == "recover" && known && second.size() == 1) {
      cluster_->Recover(argument, second[0]);
    } else if (verb == "resend" && known) {
      cluster_->Resend(argument);
    } else if (verb == "give-up" && known) {
      cluster_->GiveUp(argument);
    } else if (verb == "die" && known) {
      cluster_->Die(argument);
    } else {
      return InvalidArgument("no command '", verb, " ", argument, "'");
    }
    return OkStatus();
  }

  Status Messages(const std::string& verb, const std::string& link) {
    if (verb == "deliver" && link == "late") {
      for (Cluster::Message& message : std::exchange(late_, {})) {
        cluster_->bag.insert(cluster_->bag.begin(), std::move(message));
        cluster_->Deliver(0);
      }
      return OkStatus();
    }
    if (verb == "deliver" && link == "all") {
      while (!cluster_->bag.empty()) cluster_->Deliver(0);
      return OkStatus();
    }
    std::vector<Cluster::Message>& bag = cluster_->bag;
    const auto message = std::find_if(bag.begin(), bag.end(), [&](const Cluster::Message& each) {
      return StrCat(each.from, "->", each.to) == link;
    });
    if (message == bag.end()) return InvalidArgument("no message ", link, " is under way");
    if (verb == "double") {
      Cluster::Message copy = *message;
      bag.push_back(std::move(copy));
    } else if (verb == "deliver") {
      cluster_->Deliver(static_cast<size_t>(message - bag.begin()));
    } else {
      if (verb == "late") late_.push_back(*message);
      bag.erase(message);
    }
    return OkStatus();
  }

  // One commit on a cluster of its own. At its message number `at` the mishap happens. Returns what
  // became of it, or nothing when there are fewer messages; `message` is that one.
  std::string Once(const PlanText& plan, size_t at, Mishap mishap, std::string* message) {
    Cluster cluster(shards_);
    cluster.Write("before", plan.writes[0]);
    cluster.Begin(plan);
    std::optional<Cluster::Message> late;
    for (size_t i = 0; !cluster.bag.empty(); ++i) {
      if (i == at) *message = cluster.bag[0].Describe();
      if (i == at && mishap == Mishap::kDoubled) cluster.bag.push_back(cluster.bag[0]);
      if (i == at && mishap == Mishap::kLate) late = cluster.bag[0];
      if (i == at && (mishap == Mishap::kLost || mishap == Mishap::kLate)) {
        cluster.bag.erase(cluster.bag.begin());
        continue;
      }
      cluster.Deliver(0);
      if (i == at && mishap == Mishap::kDeath) cluster.Die(plan.name);
    }
    cluster.Settle();
    if (late) {  // Everything is over when it comes.
      cluster.bag.push_back(*late);
      cluster.Settle();
    }
    const std::string wrong = cluster.Disagreement(plan.name);
    if (!wrong.empty() && violation_.empty())
      violation_ = StrCat(plan.name, ": ", wrong, " after ", *message);
    const std::string outcome = cluster.Outcome(plan.name);
    const std::string rows = cluster.Describe();
    const bool done = rows.find("=committed") != std::string::npos;
    return StrCat(outcome, outcome == "not answered" ? (done ? ", committed" : ", aborted") : "",
                  wrong.empty() ? "" : StrCat(" WRONG: ", wrong));
  }

  StatusOr<std::string> Every(const std::vector<std::string>& words) {
    QR_ASSIGN_OR_RETURN(const PlanText plan, ParsePlan(words));
    std::string output;
    for (size_t at = 0;; ++at) {
      std::string message;
      const std::string lost = Once(plan, at, Mishap::kLost, &message);
      if (message.empty()) return output;
      StrAppend(&output, at + 1, ". ", message, "\n   lost: ", lost,
                "; doubled: ", Once(plan, at, Mishap::kDoubled, &message),
                "; late: ", Once(plan, at, Mishap::kLate, &message),
                "; the coordinator dies: ", Once(plan, at, Mishap::kDeath, &message), "\n");
    }
  }

  int shards_ = 2;
  std::unique_ptr<Cluster> cluster_;
  std::vector<std::string> names_;
  std::vector<Cluster::Message> late_;
  std::string violation_;
};

}  // namespace

ScenarioResult RunScenario(std::string_view text) {
  ScenarioResult result;
  Runner runner;
  std::istringstream lines{std::string(text)};
  std::string line;
  while (std::getline(lines, line)) {
    if (line.starts_with("#") || line.empty()) StrAppend(&result.text, line, "\n");
    if (!line.starts_with("> ")) continue;
    StrAppend(&result.text, line, "\n");
    std::istringstream rest(line.substr(2));
    std::vector<std::string> words;
    for (std::string word; rest >> word;) words.push_back(word);
    const StatusOr<std::string> output = runner.Run(words);
    if (!output.ok()) {
      result.error = Annotate(output.status(), line);
      return result;
    }
    result.text += *output;
  }
  result.violation = runner.violation();
  return result;
}

}  // namespace quadraft::txn
