// Reads lines from the terminal with libedit, which gives them editing keys and a history.
//
//   LineEditor editor(history_file, complete);
//   const LineEditor::Input input = editor.Read("ds> ");
#ifndef QUADRAFT_TOOLS_CLI_SHELL_LINE_EDITOR_H_
#define QUADRAFT_TOOLS_CLI_SHELL_LINE_EDITOR_H_

#include <clocale>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

struct editline;
struct history;

namespace quadraft::cli {

class LineEditor {
 public:
  static constexpr int kHistoryEntriesMax = 1000;
  static constexpr size_t kHistoryEntryBytesMax = 16u << 10;
  static constexpr size_t kShownCompletionsMax = 60;

  struct Offer {
    // This is the end of the line that the candidates begin with.
    std::string word;
    // They are sorted.
    std::vector<std::string> candidates;
  };
  // It gets the line up to the cursor.
  using Completer = std::function<Offer(std::string_view line)>;

  // With an empty `history_file`, the history is not kept. Use the editor on one thread.
  LineEditor(std::string history_file, Completer complete);
  ~LineEditor();
  LineEditor(const LineEditor&) = delete;
  LineEditor& operator=(const LineEditor&) = delete;

  struct Input {
    enum class Kind : uint8_t { kLine, kCancelled, kEnd } kind = Kind::kLine;
    std::string line = {};
  };
  // Ctrl+C cancels the line, and raises no signal meanwhile.
  Input Read(std::string prompt);
  void Remember(const std::string& entry);

 private:
  static LineEditor& Of(editline* editor);
  static char* Prompt(editline* editor);
  static unsigned char OnTab(editline* editor, int key);
  static unsigned char OnCancel(editline* editor, int key);

  const std::string history_file_;
  const Completer complete_;
  const locale_t utf8_;
  const locale_t earlier_locale_;
  struct history* const history_;
  editline* const editor_;
  std::string prompt_;
  bool cancelled_ = false;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SHELL_LINE_EDITOR_H_
