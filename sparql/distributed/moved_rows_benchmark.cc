// Measures both halves of the way of a row between nodes, in rows per second. A row has a subject,
// an object and an integer, and the argument is the number of different objects. The sender's terms
// are gathered ones, as in a later step of a join, so no store is read.
#include <benchmark/benchmark.h>

#include <memory>
#include <string>
#include <vector>

#include "core/base/check.h"
#include "core/env/random.h"
#include "sparql/distributed/stage_table.h"
#include "sparql/fragment/row_encoder.h"
#include "sparql/gather/gathered_view.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kBatches = 10, kRowsPerBatch = 10'000, kRowsPerSubject = 4, kColumns = 3;

struct NodeTerms {
  ExecContext budget{nullptr, QueryLimits()};
  PageStore texts{&budget, SIZE_MAX};
  GatheredTerms terms{nullptr, &budget, &texts};
};

class Sender {
 public:
  explicit Sender(uint64_t objects) : batches_(kBatches) {
    Random random(1, "benchmark");
    for (uint64_t row = 0; Batch& batch : batches_) {
      for (batch.Reset(kColumns); batch.rows < kRowsPerBatch; ++batch.rows) {
        batch.columns[0].push_back(IdOf(row++ / kRowsPerSubject));
        batch.columns[1].push_back(IdOf(random.Below(objects)));
        batch.columns[2].push_back(
            store::MakeTermId(store::IdTag::kInteger, store::kInlineBias + random.Below(100)));
      }
    }
  }

  std::vector<std::string> WritePages() const {
    ExecContext context(NewTermsView({node_, &node_->terms}, Timestamp(1)), QueryLimits());
    std::vector<std::string> pages;
    Batch batch;
    RowEncoder encoder(&context, &batch, kColumns);
    for (const Batch& next : batches_) {
      batch = next;
      encoder.Reset();
      RowPageWriter page(kColumns);
      for (size_t row = 0; row < batch.rows; ++row) QR_CHECK(encoder.AddRow(row, &page).ok());
      pages.push_back(page.Finish());
    }
    return pages;
  }

 private:
  TermId IdOf(uint64_t number) const {
    const rdf::Term term = rdf::Term::Iri(StrCat("http://example.org/entity/", number));
    return node_->terms.Intern(term, /*assumed=*/false).value();
  }

  const std::shared_ptr<NodeTerms> node_ = std::make_shared<NodeTerms>();
  std::vector<Batch> batches_;
};

void BM_SendRows(benchmark::State& state) {
  const Sender sender(state.range(0));
  while (state.KeepRunning()) benchmark::DoNotOptimize(sender.WritePages());
  state.SetItemsProcessed(static_cast<int64_t>(state.iterations() * kBatches * kRowsPerBatch));
}

void BM_ReceiveRows(benchmark::State& state) {
  const std::vector<std::string> pages = Sender(state.range(0)).WritePages();
  while (state.KeepRunning()) {
    NodeTerms node;
    StageTable table(&node.budget, kColumns, "", "");
    for (const std::string& page : pages) QR_CHECK(table.AddPage(page, &node.terms).ok());
    QR_CHECK(table.Finish().ok());
  }
  state.SetItemsProcessed(static_cast<int64_t>(state.iterations() * kBatches * kRowsPerBatch));
}

BENCHMARK(BM_SendRows)->Arg(100)->Arg(50'000)->Unit(benchmark::kMillisecond);
BENCHMARK(BM_ReceiveRows)->Arg(100)->Arg(50'000)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace quadraft::sparql
