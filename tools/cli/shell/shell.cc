#include "tools/cli/shell/shell.h"

#include <sys/signalfd.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <optional>

#include "absl/strings/ascii.h"
#include "core/rdf/dataset_graph.h"
#include "core/rdf/text.h"
#include "net/env/fd.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/world.h"
#include "tools/cli/data/load_journal.h"
#include "tools/cli/shell/completion.h"
#include "tools/cli/shell/line_editor.h"
#include "tools/cli/shell/session.h"
#include "tools/cli/shell/statements.h"

namespace quadraft::cli {
namespace {

// Turns lines into the statements and commands of a session.
class ShellInput {
 public:
  enum class Outcome : uint8_t { kDone, kFailed, kQuit };

  // `editor` gets what was entered for its history, and may be null.
  Outcome Take(std::string_view line, ShellSession& session, LineEditor* editor) {
    const std::string word(absl::StripAsciiWhitespace(Absl(line)));
    if (buffer_.empty()) {
      for (const char* const quit : {"\\quit", "\\q", "quit", "exit", "quit;", "exit;"}) {
        if (word == quit) return Outcome::kQuit;
      }
      if (word.starts_with('\\') || word == "help") {
        if (editor != nullptr) editor->Remember(word);
        return OutcomeOf(session.RunCommand(word == "help" ? "\\help" : word));
      }
    }
    // The rest of the statement would be taken for new ones, so the shell cannot go on.
    if (buffer_.text().size() + line.size() > StatementBuffer::kBytesMax) {
      std::_Exit(Complain(InvalidArgument("a statement has more than ", StatementBuffer::kBytesMax,
                                          " bytes; `quadraft load` sends data of any size")));
    }
    const std::optional<std::string> statement = buffer_.AddLine(line);
    if (!statement) return Outcome::kDone;
    if (editor != nullptr) editor->Remember(*statement + ";");
    return OutcomeOf(session.RunStatement(*statement));
  }

  StatementBuffer& buffer() { return buffer_; }

 private:
  static Outcome OutcomeOf(bool succeeded) { return succeeded ? Outcome::kDone : Outcome::kFailed; }

  StatementBuffer buffer_;
};

int RunShellScript(const ShellOptions& options) {
  ShellSession session(options, /*interrupt=*/-1);
  if (!session.Open()) return 1;
  ShellInput input;
  auto outcome = ShellInput::Outcome::kDone;
  uint64_t number = 0;
  for (std::string line; outcome == ShellInput::Outcome::kDone && std::getline(std::cin, line);) {
    if (++number == 1) line = std::string(rdf::WithoutByteOrderMark(line));
    outcome = input.Take(line, session, /*editor=*/nullptr);
  }
  // The last statement needs no semicolon.
  const bool failed = outcome == ShellInput::Outcome::kFailed ||
                      (!input.buffer().empty() && !session.RunStatement(input.buffer().Take()));
  if (failed) std::cerr << "quadraft: the script has stopped at its line " << number << "\n";
  return session.Close() && !failed ? 0 : 1;
}

// Makes Ctrl+C readable from a descriptor, in this thread and those that it starts.
class CtrlCWatch {
 public:
  CtrlCWatch() {
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    fd_ = net::Fd(signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK));
  }
  int fd() const { return fd_.get(); }
  void Forget() const {
    signalfd_siginfo info;
    while (read(fd(), &info, sizeof(info)) > 0) continue;
  }

 private:
  net::Fd fd_;
};

std::string ShellHistoryFile() {
  const std::filesystem::path journals = LoadJournal::DefaultFolder();
  return journals.empty() ? std::string() : (journals.parent_path() / "history").string();
}

int RunShellInTerminal(const ShellOptions& options) {
  const CtrlCWatch ctrl_c;
  ShellSession session(options, ctrl_c.fd());
  if (!session.Open()) return 1;
  ShellInput input;
  LineEditor editor(options.no_history ? "" : ShellHistoryFile(), [&](std::string_view line) {
    const std::string_view word = WordToComplete(line);
    return LineEditor::Offer{
        std::string(word), Completions(word, StrCat(input.buffer().text(), "\n", line),
                                       session.Prefixes(), session.WordsToOffer(NamesTerm(word)))};
  });
  const bool on_files = options.query.common.link != nullptr;
  std::string name =
      SelectedDataset().empty() ? std::string(rdf::kFirstDataset) : SelectedDataset();
  if (on_files) name = "files";
  std::cout << "End a statement with ; and Enter. \\help lists the commands."
            << (on_files ? " Updates do not change the files.\n" : "\n");
  while (true) {
    ctrl_c.Forget();
    const std::string lead = StrCat(name, session.in_transaction() ? "*" : "");
    const LineEditor::Input read =
        editor.Read(StrCat(input.buffer().empty() ? lead : std::string(lead.size(), '.'), "> "));
    if (read.kind == LineEditor::Input::Kind::kLine) {
      if (input.Take(read.line, session, &editor) == ShellInput::Outcome::kQuit) break;
      continue;
    }
    std::cout << (read.kind == LineEditor::Input::Kind::kCancelled ? "^C\n" : "\n");
    if (read.kind == LineEditor::Input::Kind::kEnd) break;
    input.buffer().Take();
  }
  session.Close();
  return 0;
}

}  // namespace

int RunShell(const ShellOptions& options) {
  // The shell's statements would silently run outside of that transaction.
  if (options.query.common.link == nullptr && std::getenv("QUADRAFT_TRANSACTION") != nullptr) {
    Complain(InvalidArgument("the shell begins its own transactions: unset QUADRAFT_TRANSACTION"));
    return 2;
  }
  const bool in_terminal = isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1;
  return in_terminal ? RunShellInTerminal(options) : RunShellScript(options);
}

}  // namespace quadraft::cli
