// Encodes the values that earlier steps have found as the keys of a fragment.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_JOIN_KEYS_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_JOIN_KEYS_H_

#include <span>
#include <string>
#include <vector>

#include "sparql/distributed/key_sources.h"
#include "sparql/gather/exchange.h"

namespace quadraft::sparql {

struct StageRun;

class JoinKeys {
 public:
  // A shard's list of keys ends at this size. Longer keys travel as a filter instead.
  static constexpr size_t kListBytesMax = 4u << 20;

  // All arguments must outlive the object. `terms` has the ids of the tables. Shards with the same
  // entry in `nodes` get one list together, so that they can form one unit of an Exchange.
  JoinKeys(const ShardSource& shards, const GatheredTerms& terms, ExecContext* budget,
           std::span<const uint64_t> nodes = {})
      : shards_(shards), terms_(terms), budget_(budget), nodes_(nodes) {}

  // Adds the chosen keys of a stage to its fragment, and returns the shards that must run it.
  StatusOr<FragmentTargets> AttachTo(const Stage& stage, const std::vector<Var>& columns,
                                     const KeySources& keys, KeyChoice choice,
                                     Fragment* fragment) const;
  // third_party/released/stages implements this method and KeysText.
  StatusOr<FragmentTargets> Attach(const StageRun& run, KeyChoice choice, Fragment* fragment) const;

  // Returns ResourceExhausted, and leaves *targets as it is, if the keys are too many or too long.
  // With `routed`, each key goes only to the shard that has it as a subject in that family.
  Status List(const KeySource& source, bool routed, uint32_t family,
              FragmentTargets* targets) const;
  // Returns each key once.
  StatusOr<std::vector<rdf::Term>> TermsOf(const KeySource& source) const;
  // Returns true if `=` holds for no key and another term.
  StatusOr<bool> EqualOnlyThemselves(const KeySource& source) const;

 private:
  using Visit = absl::FunctionRef<Status(TermId, std::string_view encoded)>;

  // With `once`, no key is visited twice, which takes memory.
  Status ForEach(const KeySource& source, bool once, Visit visit) const;

  const ShardSource& shards_;
  const GatheredTerms& terms_;
  ExecContext* const budget_;
  const std::span<const uint64_t> nodes_;
};

std::string KeysText(const StageRun& run, const KeyChoice& choice,
                     const std::vector<std::string>& variables);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_JOIN_KEYS_H_
