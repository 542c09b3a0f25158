# shellcheck shell=bash
# The steps that .ci/run and .ci/scheduled share. Both end with report, whose last line is "N passed, N failed".
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit 1
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 CI=true MSBUILDDISABLENODEREUSE=1

# MSBuild reads this as -p:Lint=true: the analyzers run, and warnings are errors.
export Lint=true

# Share one compiler server: starting the compiler takes longer than compiling a project.
export UseSharedCompilation=true

# The compiler, its analyzers and MSBuild run too briefly to gain from profile-guided optimization, which nearly doubles the time
# of the build. The threshold for optimizing a method is 256 calls, in hexadecimal.
export DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=100
work=$(mktemp -d)
trap 'rm -rf "$work"; dotnet build-server shutdown --vbcscompiler >/dev/null' EXIT
touch "$work/tests.log" "$work/failures"

title=""
step() {
  [ -z "$title" ] || printf '== %s: %d s\n' "$title" $((SECONDS - since))
  title=$1 since=$SECONDS
  printf '\n== %s\n' "$title"
}

fail() {
  printf '\n%s\n0 passed, 1 failed\n' "$1"
  exit 1
}

# start NAME COMMAND runs a command in the background. finish NAME... waits for such commands and prints their output.
declare -A started
start() {
  "${@:2}" >"$work/$1.log" 2>&1 &
  started[$1]=$!
}

finish() {
  local name status=0
  for name in "$@"; do
    if wait "${started[$name]}"; then
      printf -- '-- %s\n' "$name"
    else
      printf -- '-- %s FAILED\n' "$name"
      status=1
    fi
    tail -n 40 "$work/$name.log"
  done
  return $status
}

# require_tools PROGRAM:PACKAGE... installs the Debian package of each missing program, and fails if one is still missing.
require_tools() {
  local tool missing=()
  for tool in "$@"; do
    has_tool "${tool%:*}" || missing+=("${tool#*:}")
  done
  [ ${#missing[@]} -gt 0 ] || return 0

  echo "installing ${missing[*]}"
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
  for tool in "$@"; do
    has_tool "${tool%:*}" || { echo "${tool%:*} could not be installed; install the package ${tool#*:} and run again"; return 1; }
  done
}

has_tool() { [ -e "$1" ] || command -v "$1" >/dev/null; }

# Debian and Ubuntu have an older Node.js, so a missing one comes from conda-forge.
require_node() {
  [[ $(node --version 2>/dev/null) != v26.* ]] || return 0
  has_tool micromamba || fail "the checks need Node.js 26; install it, or micromamba (https://mamba.readthedocs.io), and run again"
  micromamba create -y -q -p "$work/node" -c conda-forge nodejs=26 || fail "Node.js 26 could not be installed; see above"
  PATH=$work/node/bin:$PATH
}

# build PROGRAM:PACKAGE... builds the solution while it installs these tools, and those of the native build and the second tier.
build() {
  [ "$(id -u)" = 0 ] || fail "$0 needs root, because its tests create network namespaces and mount disks; run it with sudo"

  # The headless shell needs less CPU time than the full browser, but Ubuntu has no package for it.
  local browser=chromium
  if grep -qx ID=debian /etc/os-release; then
    browser=chromium-headless-shell
  fi
  start tools require_tools "$browser:$browser" ip:iproute2 cc:gcc /usr/include/stdio.h:libc6-dev ps:procps strace:strace "$@"
  dotnet build Orleans.Doozer.sln -c Release -v q || fail "the build failed"
  finish tools || fail "a required tool is missing; see above"
}

# Packing compares each package with that of the release.
export DOOZER_TEST_PACKAGES="$work/packages"
pack() {
  dotnet pack Orleans.Doozer.sln -c Release --no-build -o "$DOOZER_TEST_PACKAGES" -v q && return
  echo "If an error above begins with CP, the public API differs from that of the release. Restore each member that the release's"
  echo "manual shows. To record an intended break, see tests/System/Released/README.md."
  return 1
}

# publish PROJECT compiles a program to native code. It uses the libraries that are already built, which tests may be reading.
# The debug symbols are not part of the published file, and are slow to write. Most of the compilation has one thread, which
# gets priority over the tests beside it. Otherwise it would finish last, while the other processor is idle.
publish() {
  nice -n -5 dotnet publish "$1" -c Release -r linux-x64 -p:BuildProjectReferences=false -p:NativeDebugSymbols=false \
    -o "$work/programs" -v q
}

# One command publishes both programs, because each restores the projects that they share.
publish_programs() { publish client/Doozer.Cli && publish silo; }

# Makes the tests that start processes use the native programs, which users get.
use_published_programs() {
  export DOOZER_TEST_DOOZERD="$work/programs/doozerd" DOOZER_TEST_DOOZER="$work/programs/doozer"
  "$DOOZER_TEST_DOOZERD" -v || fail "the published doozerd does not start"
  "$DOOZER_TEST_DOOZER" -v || fail "the published doozer does not start"
  [ "$(ls "$work/programs")" = $'doozer\ndoozerd' ] || fail "each program must be one file, but found: $(ls "$work/programs")"
  [ "$(stat -c %s "$DOOZER_TEST_DOOZER")" -le 15000000 ] \
    || fail "the published doozer exceeds 15 MB; check that client/Doozer.Cli/No*.xml still apply, or raise this limit"
}

# check COMMAND runs a command whose failure fails the run, but does not stop it.
check() { "$@" || echo "$*" >>"$work/failures"; }

# tests PROJECT OPTION... runs tests that are already built.
tests() { dotnet test "$@" -c Release --no-build 2>&1 | tee -a "$work/tests.log"; }

# Chromium aborts its requests when a network interface appears, as in the partition tests, so it gets a network of its own.
browser_tests() {
  unshare --net sh -c 'ip link set lo up && dotnet test tests/Browser -c Release --no-build -p:Tier=Ci' 2>&1 \
    | tee -a "$work/tests.log"
}

# Each test assembly prints one line: "Passed!  - Failed:     0, Passed:    16, Skipped:     0, Total:    16, Duration: ..."
count() { grep -oE "$1: +[0-9]+" "$work/tests.log" | awk '{ sum += $2 } END { print sum + 0 }'; }

# A test that crashes or hangs aborts its run, which then lists the unfinished tests and the dumps.
report_aborts() {
  awk '
    /^The active test run was aborted|The specified inactivity time/ { print substr($0, 1, 300) }
    /may not be the source of the crash/ { listing = 0 }
    listing && NF { print "crashed or hung: " $0 }
    /running when the crash occurred/ { listing = 1 }
    /^ +\/.*[.]dmp$/ { sub(/^ +/, ""); print "dump: " $0 }' "$work/tests.log"
}

# Every tool is installed, so a skipped test is a failure.
report() {
  local passed failed skipped
  passed=$(count Passed) failed=$(count Failed) skipped=$(count Skipped)
  step "result after $SECONDS s"

  # A reader may see only the end of the output, so each failure is repeated with its message.
  grep -A 12 -E '^ +Failed [A-Za-z]' "$work/tests.log" | cut -c 1-300 | tail -n 80
  report_aborts
  sed -n 's/^ \+Skipped \([A-Za-z]\)/unexpected skip: \1/p' "$work/tests.log"
  sed 's/^/failed: /' "$work/failures"
  failed=$((failed + skipped))
  [ "$failed" -gt 0 ] || failed=$(wc -l <"$work/failures")
  printf '\n%d passed, %d failed\n' "$passed" "$failed"
  [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
}
