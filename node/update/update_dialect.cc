#include "node/update/update_dialect.h"

#include "node/query/inference.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

// This bit is added to the vendor's number if a binding holds a blank node. An older leader would
// write a new node for it, and now refuses the update because it does not know the number.
constexpr uint32_t kBindsBlankNodes = 0x100;
// In the same way, an older leader refuses an update whose WHERE needs inference.
constexpr uint32_t kInfersRdfs = 0x200, kInfersOwlRl = 0x400;

}  // namespace

proto::Dialect EncodeDialect(const sparql::Dialect& dialect) {
  proto::Dialect encoded;
  encoded.set_vendor(static_cast<uint32_t>(dialect.vendor));
  if (sparql::IsOnDemand(dialect.entailment)) {
    const bool owl = dialect.entailment == sparql::Entailment::kOwlRlOnDemand;
    encoded.set_vendor(encoded.vendor() | (owl ? kInfersOwlRl : kInfersRdfs));
  }
  encoded.set_union_default_graph(dialect.union_default_graph);
  for (const auto& [name, value] : dialect.bindings) {
    proto::Dialect::Binding* const binding = encoded.add_bindings();
    binding->set_name(name);
    binding->set_term(rdf::EncodeTerm(value));
    if (sparql::HoldsBlankNode(value)) encoded.set_vendor(encoded.vendor() | kBindsBlankNodes);
  }
  return encoded;
}

StatusOr<sparql::Dialect> DecodeDialect(const proto::Dialect& encoded) {
  const uint32_t vendor = encoded.vendor() & ~(kBindsBlankNodes | kInfersRdfs | kInfersOwlRl);
  if (vendor > static_cast<uint32_t>(sparql::Vendor::kFuseki)) {
    return Unimplemented("the leader's program does not know the dialect ", encoded.vendor());
  }
  sparql::Dialect dialect;
  dialect.vendor = static_cast<sparql::Vendor>(vendor);
  if ((encoded.vendor() & kInfersRdfs) != 0) dialect.entailment = sparql::Entailment::kRdfsOnDemand;
  if ((encoded.vendor() & kInfersOwlRl) != 0)
    dialect.entailment = sparql::Entailment::kOwlRlOnDemand;
  dialect.union_default_graph = encoded.union_default_graph();
  for (const proto::Dialect::Binding& binding : encoded.bindings()) {
    QR_ASSIGN_OR_RETURN(dialect.bindings[binding.name()], rdf::DecodeTerm(binding.term()));
  }
  return dialect;
}

uint32_t ApplyDefaults(uint32_t defaults, LiveSettings& settings, Access& access,
                       const PrincipalPtr& by, sparql::Dialect* dialect) {
  constexpr uint32_t kUnionIsOn = 4, kRegimeShift = 3;
  defaults &= kDefaultRegime | kDefaultUnion;
  if ((defaults & kDefaultRegime) != 0) {
    dialect->entailment = RegimeOf({}, settings, access, by);
    defaults |= static_cast<uint32_t>(dialect->entailment) << kRegimeShift;
  }
  if ((defaults & kDefaultUnion) != 0) {
    dialect->union_default_graph =
        settings.Now().union_default_graph && settings.Now().union_in_updates;
    if (dialect->union_default_graph) defaults |= kUnionIsOn;
  }
  return defaults;
}

std::shared_ptr<const proto::MutationRequest> WithPresentDefaults(
    const proto::MutationRequest& request, LiveSettings& settings, Access& access) {
  if (request.defaults() == 0) return nullptr;
  StatusOr<sparql::Dialect> dialect = DecodeDialect(request.dialect());
  // The preparation of the update reports that error.
  if (!dialect.ok()) return nullptr;
  const PrincipalPtr in_dataset = InDataset(nullptr, request.by().dataset());
  const uint32_t present =
      ApplyDefaults(request.defaults(), settings, access, in_dataset, &*dialect);
  if (present == request.defaults()) return nullptr;
  auto changed = std::make_shared<proto::MutationRequest>(request);
  changed->set_defaults(present);
  *changed->mutable_dialect() = EncodeDialect(*dialect);
  return changed;
}

Status ExplainDialectRefusal(const proto::MutationRequest& request, NodeId leader,
                             const Status& status) {
  if (!request.has_dialect() || !absl::IsUnimplemented(status)) return status;
  return sparql::WithAdvice(
      status,
      StrCat("Nothing was changed. This update depends on the rules of RDF4J, Fuseki, inference or "
             "union-in-updates. If node ",
             leader, ", which leads, runs an older program, upgrade it first."));
}

}  // namespace quadraft::node
