#include "tools/cli/shell/line_editor.h"

#include <fcntl.h>
#include <histedit.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <iostream>
#include <system_error>
#include <utility>

namespace quadraft::cli {
namespace {

// A tab that further input follows at once was pasted, and not typed.
bool MoreInputWaits() {
  int bytes = 0;
  return ioctl(STDIN_FILENO, FIONREAD, &bytes) == 0 && bytes > 0;
}

// Returns the whole characters that all of the sorted `words` begin with.
std::string CommonBeginning(const std::vector<std::string>& words) {
  const std::string& first = words.front();
  auto end = std::ranges::mismatch(first, words.back()).in1;
  while (end != first.begin() && end != first.end() && (*end & 0xc0) == 0x80) --end;
  return {first.begin(), end};
}

void ShowCandidates(const std::vector<std::string>& candidates) {
  const size_t shown = std::min(candidates.size(), LineEditor::kShownCompletionsMax);
  std::cout << "\n";
  for (size_t i = 0; i < shown; ++i) std::cout << candidates[i] << "  ";
  if (shown < candidates.size()) std::cout << "and " << candidates.size() - shown << " more";
  std::cout << "\n" << std::flush;
}

}  // namespace

// SPARQL is UTF-8 in every locale, and libedit drops the bytes that its locale does not know.
LineEditor::LineEditor(std::string history_file, Completer complete)
    : history_file_(std::move(history_file)),
      complete_(std::move(complete)),
      utf8_(newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr)),
      earlier_locale_(uselocale(utf8_)),
      history_(history_init()),
      editor_(el_init("quadraft", stdin, stdout, stderr)) {
  HistEvent event;
  ::history(history_, &event, H_SETSIZE, kHistoryEntriesMax);
  ::history(history_, &event, H_SETUNIQUE, 1);
  if (!history_file_.empty()) {
    std::error_code ignored;
    std::filesystem::create_directories(std::filesystem::path(history_file_).parent_path(),
                                        ignored);
    // Statements may hold personal data, so the file is private from its creation on.
    const int created = open(history_file_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (created >= 0) close(created);
    ::history(history_, &event, H_LOAD, history_file_.c_str());
  }
  el_set(editor_, EL_CLIENTDATA, this);
  el_set(editor_, EL_EDITOR, "emacs");
  el_set(editor_, EL_SIGNAL, 1);
  el_set(editor_, EL_PROMPT, &Prompt);
  el_set(editor_, EL_HIST, &::history, history_);
  el_set(editor_, EL_ADDFN, "complete", "Complete the word before the cursor", &OnTab);
  el_set(editor_, EL_ADDFN, "cancel", "Discard the statement", &OnCancel);
  el_set(editor_, EL_BIND, "^R", "em-inc-search-prev", nullptr);
  el_set(editor_, EL_BIND, "^W", "ed-delete-prev-word", nullptr);
  el_set(editor_, EL_BIND, "\033[3~", "ed-delete-next-char", nullptr);
  // The user's ~/.editrc may choose other keys, but not for these two.
  el_source(editor_, nullptr);
  el_set(editor_, EL_BIND, "^I", "complete", nullptr);
  el_set(editor_, EL_BIND, "^C", "cancel", nullptr);
  el_set(editor_, EL_SETTY, "-d", "-intr", nullptr);
}

LineEditor::~LineEditor() {
  el_end(editor_);
  history_end(history_);
  uselocale(earlier_locale_);
  if (utf8_ != nullptr) freelocale(utf8_);
}

LineEditor::Input LineEditor::Read(std::string prompt) {
  prompt_ = std::move(prompt);
  cancelled_ = false;
  std::cout.flush();
  // Otherwise libedit shows the prompt first, and the terminal handles keys that follow at once.
  el_set(editor_, EL_PREP_TERM, 1);
  int count = 0;
  const char* const line = el_gets(editor_, &count);
  if (cancelled_) return {.kind = Input::Kind::kCancelled};
  if (line == nullptr) return {.kind = Input::Kind::kEnd};
  Input input{.line = line};
  if (input.line.ends_with('\n')) input.line.pop_back();
  return input;
}

void LineEditor::Remember(const std::string& entry) {
  if (entry.size() > kHistoryEntryBytesMax) return;
  HistEvent event;
  ::history(history_, &event, H_ENTER, entry.c_str());
  if (!history_file_.empty()) ::history(history_, &event, H_SAVE, history_file_.c_str());
}

LineEditor& LineEditor::Of(editline* editor) {
  void* self = nullptr;
  el_get(editor, EL_CLIENTDATA, &self);
  return *static_cast<LineEditor*>(self);
}

char* LineEditor::Prompt(editline* editor) { return Of(editor).prompt_.data(); }

unsigned char LineEditor::OnTab(editline* editor, int /*key*/) {
  const LineInfo* const line = el_line(editor);
  const Offer offer =
      MoreInputWaits() ? Offer() : Of(editor).complete_({line->buffer, line->cursor});
  if (offer.word.empty()) return el_insertstr(editor, "\t") == 0 ? CC_REFRESH : CC_ERROR;
  if (offer.candidates.empty()) return CC_REFRESH_BEEP;
  const std::string common = CommonBeginning(offer.candidates);
  if (common.size() > offer.word.size())
    return el_insertstr(editor, common.c_str() + offer.word.size()) == 0 ? CC_REFRESH : CC_ERROR;
  if (offer.candidates.size() > 1) ShowCandidates(offer.candidates);
  return offer.candidates.size() > 1 ? CC_REDISPLAY : CC_REFRESH;
}

unsigned char LineEditor::OnCancel(editline* editor, int /*key*/) {
  Of(editor).cancelled_ = true;
  return CC_EOF;
}

}  // namespace quadraft::cli
