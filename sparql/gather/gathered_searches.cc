#include "sparql/gather/gathered_searches.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/mutant.h"
#include "sparql/fragment/pattern_codec.h"
#include "sparql/fragment/row_page.h"
#include "sparql/gather/exchange.h"
#include "sparql/gather/gathered_data.h"
#include "sparql/gather/rounds.h"

namespace quadraft::sparql {
namespace {

// One fragment takes arguments until they have this size.
constexpr size_t kArgumentBytesPerFragment = 1u << 20;
// This is about what an entry of a map takes besides its contents.
constexpr size_t kSearchEntryBytes = 128;

size_t BytesOf(const GatheredSearches::Arguments& arguments) {
  size_t bytes = kSearchEntryBytes;
  for (const rdf::Term& term : arguments)
    bytes += sizeof(term) + term.value.size() + term.datatype.size();
  return bytes;
}

OwnedPattern NewSearchPattern(SearchPattern search, OwnedPattern child) {
  OwnedPattern pattern = NewPattern(PatternKind::kSearch, std::move(child));
  pattern->search = std::make_shared<SearchPattern>(std::move(search));
  return pattern;
}

// Pulls the rows of the missed searches, one fragment after the other. Its steps run on workers.
class SearchFetch {
 public:
  SearchFetch(Gatherer& gatherer, std::vector<uint64_t> nodes)
      : data_(SharedDataOf(gatherer)),
        options_(gatherer.options()),
        nodes_(std::move(nodes)),
        missed_(data_->searches.TakeMisses()) {}

  // Replaces the replies in `messages` by the next questions. At the end there are none.
  void Advance() {
    status = TakeReplies();
    while (status.ok() && !exchange_ && !missed_.empty()) {
      BeginFragment();
      status = TakeReplies();
    }
    if (status.ok() && exchange_) messages = exchange_->Questions();
    // The last reference may go on the event loop, while a worker uses the budget.
    if (!status.ok()) exchange_.reset();
  }

  Status status;
  std::vector<ShardMessage> messages;
  GatherCounts counts;

 private:
  // The first variable numbers the rows of VALUES, which holds the arguments.
  void BeginFragment() {
    GatheredSearches::Missed& missed = missed_.back();
    Fragment fragment{.grants = options_.grants};
    SearchPattern search = missed.part;
    OwnedPattern values = NewPattern(PatternKind::kValues);
    values->value_variables = fragment.columns = {AddHiddenVariable(&fragment.variables)};
    for (size_t i = 0; i < missed.arguments.begin()->second.size(); ++i) {
      values->value_variables.push_back(AddHiddenVariable(&fragment.variables));
      search.arguments.emplace_back(values->value_variables.back());
    }
    for (std::optional<VarOrTerm>& output : search.outputs) {
      if (output) output = fragment.columns.emplace_back(AddHiddenVariable(&fragment.variables));
    }
    for (size_t bytes = 0; bytes < kArgumentBytesPerFragment && !missed.arguments.empty();) {
      auto next = missed.arguments.extract(missed.arguments.begin());
      bytes += BytesOf(next.mapped());
      auto& row = values->value_rows.emplace_back();
      row.emplace_back(rdf::Term::Literal(StrCat(keys_.size()), rdf::kXsdInteger));
      std::ranges::move(next.mapped(), std::back_inserter(row));
      keys_.push_back(next.key());
    }
    if (missed.arguments.empty()) missed_.pop_back();
    rows_.assign(keys_.size(), {});
    columns_ = fragment.columns.size();
    fragment.pattern = NewSearchPattern(std::move(search), std::move(values));
    FragmentTargets targets = TargetsOf(*options_.shards, {});
    if (QR_MUTANT("only-local-shards-searched"))
      std::erase_if(targets, [this](const auto& one) { return !data_->local.contains(one.first); });
    exchange_.emplace(options_, &data_->budget, fragment, targets, /*stops_early=*/false, nodes_);
  }

  Status TakeReplies() {
    if (!exchange_) return OkStatus();
    QR_RETURN_IF_ERROR(exchange_->TakeReplies(std::exchange(messages, {}), &counts));
    while (const std::optional<Exchange::Unit> unit = exchange_->TakeUnit()) {
      for (uint32_t number = 0; number < unit->pages->size(); ++number) {
        QR_ASSIGN_OR_RETURN(const PageStore::Bytes page, unit->pages->Get(number));
        QR_RETURN_IF_ERROR(NameWhatDoesNotFit(AddPage(*page), "matches of a search"));
      }
    }
    if (!exchange_->ended()) return OkStatus();
    exchange_.reset();
    for (size_t i = 0; i < keys_.size(); ++i)
      QR_RETURN_IF_ERROR(data_->searches.Add(keys_[i], std::move(rows_[i])));
    keys_.clear();
    return OkStatus();
  }

  Status AddPage(std::string_view bytes) {
    QR_ASSIGN_OR_RETURN(const RowPage page, RowPage::Decode(bytes, columns_));
    std::vector<std::string_view> encoded(page.term_count());
    for (size_t i = 0; i < encoded.size(); ++i) encoded[i] = page.encoded_term(i);
    std::vector<TermId> ids(encoded.size());
    QR_RETURN_IF_ERROR(data_->terms.InternAll(encoded, /*carried=*/false, ids));
    for (size_t row = 0; row < page.rows(); ++row) {
      const TermId first = page.cell(row, 0);
      const uint64_t number = store::IdValueOf(first) - store::kInlineBias;
      if (store::TagOf(first) != store::IdTag::kInteger || number >= rows_.size())
        return DataLoss("a shard has sent a match for a search that it was not asked for");
      for (size_t column = 1; column < columns_; ++column) {
        const TermId cell = page.cell(row, column);
        if (cell == kNoTerm) return DataLoss("a shard has sent an incomplete match");
        const bool is_term = store::TagOf(cell) == store::IdTag::kLocal;
        rows_[number].push_back(is_term ? ids[store::IdValueOf(cell)] : cell);
      }
    }
    return OkStatus();
  }

  const std::shared_ptr<GatheredData> data_;
  const GatherOptions options_;
  const std::vector<uint64_t> nodes_;
  std::vector<GatheredSearches::Missed> missed_;
  // These belong to the fragment that is under way.
  std::optional<Exchange> exchange_;
  std::vector<Hash128> keys_;
  std::vector<GatheredSearches::Rows> rows_;
  size_t columns_ = 0;
};

}  // namespace

StatusOr<std::vector<const GatheredSearches::Rows*>> GatheredSearches::Find(
    const SearchPattern& part, std::span<const Arguments> arguments) {
  std::string bytes = StrCat(arguments.empty() ? 0 : arguments[0].size(), " ");
  PutPattern(&bytes, *NewSearchPattern(part, NewPattern(PatternKind::kBasic)));
  const Hash128 part_key = Fingerprint(bytes);
  std::vector<const Rows*> found;
  for (const Arguments& one : arguments) {
    bytes = part_key.ToHex();
    PutTerms(&bytes, one);
    const Hash128 key = Fingerprint(bytes);
    const auto known = rows_.find(key);
    found.push_back(known == rows_.end() ? nullptr : &known->second);
    if (known != rows_.end()) continue;
    const auto [missed, is_new] = missed_.try_emplace(part_key);
    if (is_new) missed->second.part = part;
    if (missed->second.arguments.emplace(key, one).second)
      QR_RETURN_IF_ERROR(missed_charge_.Add(BytesOf(one)));
  }
  return found;
}

std::vector<GatheredSearches::Missed> GatheredSearches::TakeMisses() {
  std::vector<Missed> taken;
  for (auto& [key, missed] : std::exchange(missed_, {})) taken.push_back(std::move(missed));
  missed_charge_.Set(0).IgnoreError();
  return taken;
}

Status GatheredSearches::Add(const Hash128& key, Rows rows) {
  QR_RETURN_IF_ERROR(
      NameWhatDoesNotFit(rows_charge_.Add(kSearchEntryBytes + rows.capacity() * sizeof(TermId)),
                         "matches of a search"));
  rows_[key] = std::move(rows);
  return OkStatus();
}

Task<Status> FetchSearches(Gatherer& gatherer) {
  if (!gatherer.data().searches.missed()) co_return OkStatus();
  const auto fetch = std::make_shared<SearchFetch>(gatherer, gatherer.link().ChooseNodes());
  while (true) {
    Closure advance = [fetch] { fetch->Advance(); };
    co_await RunOffloaded(*gatherer.options().executor, std::move(advance));
    gatherer.link().Report(std::exchange(fetch->counts, {}));
    if (!fetch->status.ok() || fetch->messages.empty()) co_return fetch->status;
    std::vector<ShardMessage> questions = std::exchange(fetch->messages, {});
    QR_CO_ASSIGN_OR_RETURN(fetch->messages, co_await gatherer.link().Ask(std::move(questions)));
  }
}

}  // namespace quadraft::sparql
