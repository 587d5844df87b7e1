// The conversion of a bucketed store keeps everything, and survives a crash at any point.
#include "store/conversion/conversion.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/txn/stamp.h"
#include "store/dictionary/term_block.h"
#include "store/kv/layout.h"
#include "store/state/graph_state_testing.h"
#include "store/state/replica_testing.h"

namespace quadraft::store {
namespace {

// A state in all that its users can observe.
struct StateImage {
  LogIndex applied;
  Hash128 digest;
  txn::SessionSummary sessions;
  txn::TransactionSummary transactions;
  txn::RecordSummary records;
  // The quads at each timestamp, or nullopt for one that is below the horizon.
  std::vector<std::optional<QuadSet>> versions;
  friend bool operator==(const StateImage&, const StateImage&) = default;
};
using StoreImage = std::map<GroupId, StateImage>;

class ConvertedStore {
 public:
  // The first group is unstamped, and the others are stamped. The last one stays empty.
  static constexpr GroupId kPlain{1}, kStamped{3}, kEmpty{4};
  static constexpr int kStepsMax = 100'000;

  explicit ConvertedStore(uint64_t seed = 1) : random_(seed, "conversion-test") {}

  MemoryEnv& env() { return env_; }
  KvStore& kv() { return *kv_; }
  GraphState& state(GroupId group) { return *states_.at(group); }
  Layout layout() { return *ReadLayout(*kv_); }

  static GraphState::Options OptionsOf(GroupId group) {
    GraphState::Options options{.retention = 12, .retention_of_few = 0, .stamped = group != kPlain};
    options.index.recent_rows_max = 24;
    options.index.block_rows = 7;
    options.dictionary.dense_if_empty = false;
    return options;
  }

  Status OpenStates() {
    if (kv_ == nullptr) {
      QR_ASSIGN_OR_RETURN(kv_, KvStore::Open(env_, "state", Tiny()));
    }
    for (const GroupId group : {kPlain, kStamped, kEmpty}) {
      QR_ASSIGN_OR_RETURN(states_[group], GraphState::Open(*kv_, group, OptionsOf(group)));
    }
    return OkStatus();
  }
  void CloseStates() { states_.clear(); }
  void Crash() {
    env_.memory_disk().FailFrom(1);
    states_.clear();
    kv_.reset();
    env_.Crash(random_);
    env_.memory_disk().ClearFault();
  }

  void Apply(GroupId group, std::string payload) {
    const raft::Entry entry{RaftTerm{1}, state(group).applied_index().Next(),
                            raft::EntryKind::kNormal,
                            std::make_shared<const std::string>(std::move(payload))};
    const auto results = state(group).Apply({&entry, 1});
    ASSERT_TRUE(results.ok()) << ToString(results.status());
    ASSERT_TRUE(results->front().ok()) << ToString(results->front().status());
  }
  void Write(GroupId group, const txn::WriteSet& writes) {
    std::string payload = txn::EncodeWriteSet(writes);
    if (group != kPlain) payload = txn::EncodeStamped(state(group).newest().Next(), payload);
    Apply(group, std::move(payload));
  }
  void WriteRandomly(int entries) {
    for (int i = 0; i < entries; ++i) {
      Write(kPlain, RandomWrites(random_, 8));
      Write(kStamped, RandomWrites(random_, 8));
    }
    MakeDurable();
  }
  void MakeDurable() {
    for (const auto& [group, state] : states_)
      ASSERT_TRUE(state->MakeDurable(state->applied_index()).ok());
  }

  // Leaves a store with old versions, a horizon, a session, a prepared transaction, records, a
  // large term, a triple term, and terms in both older formats of the dictionary.
  void Fill() {
    ASSERT_TRUE(OpenStates().ok());
    WriteRandomly(3);
    env_.RunUntilIdle();
    CloseStates();
    AgeDictionary();
    ASSERT_TRUE(OpenStates().ok());
    const Term subject = Term::Iri("http://example/large"), predicate = Term::Iri("http://p");
    const Term large = Term::Literal(std::string(3 * kOwnBlockBytes, 'x'));
    const Term triple = Term::Triple(subject, predicate, Term::Literal("quoted", {}, "en"));
    const Quad passing{subject, predicate, subject, Term::DefaultGraph()};
    // The next fold drops the rows of that quad, which gives its run a horizon.
    state(kPlain).SetRetention(0);
    Write(kPlain, {.inserts = {passing}});
    Write(kPlain, {.deletes = {passing},
                   .inserts = {{subject, predicate, large, Term::DefaultGraph()},
                               {subject, predicate, triple, Term::DefaultGraph()}}});
    MakeDurable();
    CloseStates();
    ASSERT_TRUE(OpenStates().ok());
    WriteRandomly(20);
    AddSideTables();
    MakeDurable();
    env_.RunUntilIdle();
    ASSERT_TRUE(kv_->Sync().ok());
  }

  StoreImage Image() {
    StoreImage image;
    for (const auto& [group, state] : states_) {
      const Status sound = state->CheckConsistency();
      EXPECT_TRUE(sound.ok()) << ToString(sound);
      StateImage& one = image[group];
      one = {.applied = state->applied_index(),
             .digest = state->content_digest(),
             .sessions = state->sessions().summary(),
             .transactions = state->transactions().summary(),
             .records = state->records().summary()};
      for (uint64_t at = 0; at <= state->newest().value(); ++at) {
        const auto view = state->ViewAt(Timestamp{at});
        one.versions.emplace_back();
        if (view.ok()) one.versions.back() = *ReadAll(**view);
      }
    }
    return image;
  }

  // Closes the states, and leaves them closed. It gives up after `steps_max` steps.
  Status Convert(int steps_max = kStepsMax, bool syncs_each_step = false) {
    CloseStates();
    const GraphState::Options state = OptionsOf(kPlain);
    const Conversion::Options options{
        .items_per_step = 40, .index = state.index, .dictionary = state.dictionary};
    QR_ASSIGN_OR_RETURN(const auto conversion, Conversion::Begin(*kv_, options));
    uint32_t permille = 0;
    for (int step = 0; step < steps_max; ++step) {
      QR_ASSIGN_OR_RETURN(const bool done, conversion->Step());
      EXPECT_GE(conversion->progress().permille, permille);
      permille = conversion->progress().permille;
      EXPECT_EQ(permille == 1000, done);
      if (done) return OkStatus();
      if (syncs_each_step) QR_RETURN_IF_ERROR(kv_->Sync());
      for (int i = 0; i < 8; ++i) env_.RunOne();
    }
    return Aborted("the conversion was given up");
  }

  std::vector<std::string> KeysWith(const std::string& prefix) {
    std::vector<std::string> keys;
    const auto it = kv_->NewIterator();
    for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next())
      keys.emplace_back(it->key());
    return keys;
  }

  // Expects that the store has nothing of the other layout, and no space that no group uses.
  void ExpectSwept() {
    env_.RunUntilIdle();
    const bool dense = layout() == Layout::kDense;
    for (const char kind : dense ? std::string("edtxyvw") : std::string("Exy"))
      EXPECT_TRUE(KeysWith(std::string(1, kind)).empty()) << "keys of kind " << kind;
    std::vector<SpaceId> used = {dense ? kDenseDictionarySpace : kDictionarySpace};
    for (const auto& [group, state] : states_) used.push_back(MetaOf(group).space);
    for (const char kind : std::string("abfirsu")) {
      for (const std::string& key : KeysWith(std::string(1, kind))) {
        const SpaceId space = LoadBigEndian32(key.data() + 1);
        ASSERT_NE(std::ranges::find(used, space), used.end()) << kind << " in space " << space;
      }
    }
  }

  GraphMeta MetaOf(GroupId group) {
    std::string value;
    EXPECT_TRUE(*kv_->Get(GroupKey(group), &value));
    return *DecodeGraphMeta(value);
  }

 private:
  void AddSideTables() {
    Apply(kPlain, txn::EncodeRecordChanges({{"setting/a", "1"}, {"setting/b", "2"}}));
    Apply(kPlain, txn::EncodeSessionCommand({.kind = txn::SessionCommand::Kind::kRegister,
                                             .time_ms = 1,
                                             .session = {LogIndex{}, 7},
                                             .timeout_ms = 1000,
                                             .sessions_max = 100}));
    const BucketRange all{0, kShardBucketCount};
    txn::Prepare prepare;
    prepare.head = {{Timestamp{1}, Timestamp{1}, 1, 1}, txn::CommitMode::kParallel, all, {all}};
    prepare.range = all;
    prepare.timestamp = state(kStamped).newest().Next();
    prepare.writes = txn::EncodeWriteSet({.inserts = {RandomQuad(random_, 1000)}});
    ASSERT_TRUE(prepare.SetLocks().ok());
    Apply(kStamped, txn::EncodeTransactionEntry(prepare));
    ASSERT_TRUE(state(kStamped).transactions().has_prepared());
  }

  // Rewrites the dictionary as the first programs kept it, with two keys for each term.
  void AgeDictionary() {
    KvBatch batch;
    uint64_t sequence = 0;
    for (const std::string& key : KeysWith(std::string(1, kTermBlockKind))) {
      std::string block;
      ASSERT_TRUE(*kv_->Get(key, &block));
      batch.Delete(key);
      const auto terms = DecodeTermBlock(block).value_or(std::vector<std::string_view>());
      for (const std::string_view bytes : terms) {
        if (!bytes.empty()) PutOldTerm(sequence, bytes, &batch);
        ++sequence;
      }
    }
    for (const char kind : {kBlockKind, kFilterKind, kFencesKind, kRunKind}) {
      for (const std::string& key : KeysWith(SpacePrefix(kind, kDictionarySpace)))
        batch.Delete(key);
    }
    std::string next;
    PutFixed<uint64_t>(&next, sequence);
    batch.Put(NextTermKey(), next);
    ASSERT_GT(sequence, 1u);
    ASSERT_TRUE(kv_->Write(&batch, false).ok());
  }
  static void PutOldTerm(uint64_t sequence, std::string_view bytes, KvBatch* batch) {
    const Term term = *rdf::DecodeTerm(bytes);
    const Hash128 fingerprint = Fingerprint(bytes);
    const uint64_t bucket = uint64_t{BucketOf(fingerprint)} << kSequenceBits;
    const TermId id = term.is_literal() ? MakeTermId(IdTag::kLiteral, sequence)
                                        : MakeTermId(term.is_iri() ? IdTag::kIri : IdTag::kBlank,
                                                     bucket | sequence);
    std::string list;
    PutBigEndian64(&list, id.value());
    batch->Put(TermKey(sequence), bytes);
    batch->Put(FingerprintKey(fingerprint), list);
  }

  Random random_;
  MemoryEnv env_;
  std::unique_ptr<KvStore> kv_;
  std::map<GroupId, std::unique_ptr<GraphState>> states_;
};

// Checks a store whose conversion was cut short. It must hold `before` in either layout, lose its
// leftovers, and be convertible. With `sweeps_first` it serves for a while before the next attempt.
void ExpectRecovers(ConvertedStore& store, const StoreImage& before, bool sweeps_first) {
  const Status opened = store.OpenStates();
  ASSERT_TRUE(opened.ok()) << ToString(opened);
  ASSERT_TRUE(store.Image() == before);
  if (sweeps_first) store.ExpectSwept();
  if (store.layout() == Layout::kBucketed) {
    const Status converted = store.Convert();
    ASSERT_TRUE(converted.ok()) << ToString(converted);
    ASSERT_TRUE(store.OpenStates().ok());
    ASSERT_TRUE(store.Image() == before);
  }
  store.ExpectSwept();
}

TEST(ConversionTest, KeepsEveryVersionAndTableAndSweepsTheOldLayout) {
  ConvertedStore store;
  store.Fill();
  const StoreImage before = store.Image();
  const auto& versions = before.at(ConvertedStore::kPlain).versions;
  ASSERT_FALSE(versions[1].has_value()) << "the store should have a horizon";
  ASSERT_TRUE(versions[versions.size() - 8].has_value());
  ASSERT_EQ(store.layout(), Layout::kBucketed);

  // After a merge, the horizon is in the runs alone until the next fold.
  GraphMeta meta = store.MetaOf(ConvertedStore::kPlain);
  meta.horizon = Timestamp();
  KvBatch batch;
  PutGraphMeta(ConvertedStore::kPlain, meta, &batch);
  ASSERT_TRUE(store.kv().Write(&batch, false).ok());

  const Status converted = store.Convert();
  ASSERT_TRUE(converted.ok()) << ToString(converted);
  store.Crash();
  ASSERT_TRUE(store.OpenStates().ok());
  EXPECT_EQ(store.layout(), Layout::kDense);
  EXPECT_TRUE(store.Image() == before);
  EXPECT_GT(store.MetaOf(ConvertedStore::kPlain).literal_bytes, 3 * kOwnBlockBytes);
  store.ExpectSwept();

  // Known terms keep their ids, and new ones get unused ids.
  GraphState& plain = store.state(ConvertedStore::kPlain);
  const QuadSet quads = CheckedQuads(plain);
  const Quad fresh{Term::Iri("http://example/new"), Term::Iri("http://p"), Term::Blank("new"),
                   Term::DefaultGraph()};
  store.Write(ConvertedStore::kPlain,
              {.deletes = {quads.begin(), quads.end()}, .inserts = {fresh}});
  store.MakeDurable();
  EXPECT_EQ(CheckedQuads(plain), QuadSet{fresh});
  EXPECT_EQ(store.MetaOf(ConvertedStore::kPlain).literal_bytes, 0u);
}

TEST(ConversionTest, ConvertsAStoreWithoutTerms) {
  ConvertedStore store;
  ASSERT_TRUE(store.OpenStates().ok());
  ASSERT_TRUE(store.Convert().ok());
  ASSERT_TRUE(store.OpenStates().ok());
  EXPECT_EQ(store.layout(), Layout::kDense);
  store.WriteRandomly(3);
  store.ExpectSwept();
  EXPECT_FALSE(CheckedQuads(store.state(ConvertedStore::kPlain)).empty());
}

TEST(ConversionTest, SurvivesACrashAtEveryCallOfTheDisk) {
  ConvertedStore original;
  original.Fill();
  const StoreImage before = original.Image();
  bool finished = false;
  for (uint64_t call = 1; !finished; ++call) {
    SCOPED_TRACE(StrCat("call ", call));
    ConvertedStore store;
    store.Fill();
    store.env().memory_disk().FailFrom(call);
    // With the syncs a crash leaves all that was written before the failure, and not some prefix.
    finished = store.Convert(ConvertedStore::kStepsMax, /*syncs_each_step=*/true).ok();
    store.Crash();
    ExpectRecovers(store, before, /*sweeps_first=*/call % 2 == 0);
    ASSERT_FALSE(HasFailure());
    ASSERT_TRUE(!finished || call > 20) << "the conversion should have written more";
  }
}

TEST(ConversionTest, SweepsTheOldLayoutAfterACrashDuringTheSweep) {
  for (const int events : {1, 3, 10}) {
    ConvertedStore store;
    store.Fill();
    const StoreImage before = store.Image();
    ASSERT_TRUE(store.Convert().ok());
    ASSERT_TRUE(store.OpenStates().ok());
    for (int i = 0; i < events; ++i) store.env().RunOne();
    store.Crash();
    ExpectRecovers(store, before, /*sweeps_first=*/true);
  }
}

TEST(ConversionTest, DropsAStagedSnapshot) {
  ConvertedStore sender(2), store;
  ASSERT_TRUE(sender.OpenStates().ok());
  sender.WriteRandomly(60);
  ASSERT_TRUE(store.OpenStates().ok());
  size_t sent = 0;
  const GroupId group = ConvertedStore::kPlain;
  ASSERT_FALSE(*SendSnapshot(sender.state(group), store.state(group), &sent, 1500));
  ASSERT_FALSE(store.KeysWith(StagingKey(group)).empty());

  ASSERT_TRUE(store.Convert().ok());
  ASSERT_TRUE(store.OpenStates().ok());
  store.ExpectSwept();
  ASSERT_TRUE(*SendSnapshot(sender.state(group), store.state(group), &sent));
  EXPECT_EQ(CheckedQuads(store.state(group)), CheckedQuads(sender.state(group)));
}

TEST(ConversionTest, NeedsRoomAndGivesUpWhenTheDiskFills) {
  ConvertedStore store;
  store.Fill();
  const StoreImage before = store.Image();
  EXPECT_TRUE(Conversion::CheckRoom(store.kv()).ok());
  MemoryDisk& disk = store.env().memory_disk();
  const DiskSpace ample = *disk.Space();
  disk.set_space({.total_bytes = ample.total_bytes, .free_bytes = 2 * kReserveBytesMax});
  const Status room = Conversion::CheckRoom(store.kv());
  EXPECT_TRUE(absl::IsResourceExhausted(room));
  EXPECT_NE(room.message().find("MB more"), std::string::npos) << room.message();

  disk.set_space({.total_bytes = ample.total_bytes, .free_bytes = kReserveBytesMax});
  EXPECT_TRUE(absl::IsResourceExhausted(store.Convert()));
  EXPECT_EQ(store.layout(), Layout::kBucketed);
  disk.set_space(ample);
  ExpectRecovers(store, before, /*sweeps_first=*/true);
}

TEST(ConversionTest, ReportsDamageAndLeavesTheOldLayout) {
  enum Damage { kMissingTerms, kOtherTerm, kMissingRows, kOtherDigest, kDamageCount };
  for (int damage = 0; damage < kDamageCount; ++damage) {
    ConvertedStore store;
    store.Fill();
    store.CloseStates();
    GraphMeta meta = store.MetaOf(ConvertedStore::kStamped);
    KvBatch batch;
    if (damage == kMissingTerms) batch.Delete(store.KeysWith({kTermBlockKind}).front());
    if (damage == kOtherTerm) {
      for (const std::string& key : store.KeysWith({kTermKind}))
        batch.Put(key, rdf::EncodeTerm(Term::Iri(StrCat("http://other/", batch.count()))));
    }
    if (damage == kMissingRows)
      batch.Delete(store.KeysWith(SpacePrefix(kBlockKind, meta.space)).front());
    meta.digest.low += damage == kOtherDigest ? 1 : 0;
    PutGraphMeta(ConvertedStore::kStamped, meta, &batch);
    ASSERT_TRUE(store.kv().Write(&batch, false).ok());
    const Status converted = store.Convert();
    EXPECT_TRUE(absl::IsDataLoss(converted)) << damage << ": " << ToString(converted);
    EXPECT_EQ(store.layout(), Layout::kBucketed);
  }
}

}  // namespace
}  // namespace quadraft::store
