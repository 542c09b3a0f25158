using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Orleans.Doozer;

/// <summary>
/// Represents a path pattern in Doozer's glob notation (doc/proto.md): <c>?</c> matches one character of a name, <c>*</c> any
/// number of characters of a name, and <c>**</c> any number of characters, including slashes. Other characters match themselves.
/// Matching uses a bit-parallel automaton, so it never backtracks and is linear in the length of the path.
/// </summary>
public sealed class Glob
{
    /// <summary>Gets a glob that matches every path.</summary>
    public static Glob Everything { get; } = Parse("/**");

    /// <summary>Begins the error for an invalid pattern, and precedes the pattern. It is part of the protocol.</summary>
    internal const string RejectionPrefix = "invalid glob pattern: ";

    private const int AsciiCount = 128;
    private readonly int _words;
    private readonly ulong[] _accepts;      // [character * _words + word]: states that consume this character and move on
    private readonly ulong[] _staysName;    // states that consume any character but '/' and stay: "*"
    private readonly ulong[] _staysAny;     // states that consume any character and stay: "**"
    private readonly int _final;
    private readonly bool _isSubtree;       // a literal directory and "/**", which is the most common pattern

    /// <summary>Creates a glob for a serializer. Use <see cref="Parse"/>, which also limits the length.</summary>
    /// <exception cref="DoozerBadPathException">The pattern is invalid.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Glob(string pattern)
    {
        Pattern = IsValid(pattern, int.MaxValue) ? pattern : throw InvalidPattern(pattern);
        IsLiteral = !pattern.AsSpan().ContainsAny('*', '?');
        _isSubtree = pattern.EndsWith("/**", StringComparison.Ordinal) && !pattern.AsSpan(..^2).ContainsAny('*', '?');

        // A literal path needs no automaton, which matters when 100,000 paths are watched.
        List<Token> tokens = IsLiteral ? [] : Tokenize(pattern);
        _final = tokens.Count;
        if (IsLiteral)
        {
            _accepts = _staysName = _staysAny = [];
            return;
        }

        _words = (tokens.Count / 64) + 1;
        _accepts = new ulong[AsciiCount * _words];
        _staysName = new ulong[_words];
        _staysAny = new ulong[_words];
        for (var state = 0; state < tokens.Count; state++)
        {
            AddState(tokens[state], state);
        }
    }

    private enum TokenKind
    {
        Literal,
        OneCharacter,
        WithinName,
        AcrossNames,
    }

    /// <summary>Gets the pattern's text.</summary>
    public string Pattern { get; }

    /// <summary>Gets whether the pattern has no wildcard, and so matches at most one path.</summary>
    public bool IsLiteral { get; }

    /// <summary>Gets the deepest directory that contains every matching path.</summary>
    public string LiteralDirectory => DoozerPath.Parent(IsLiteral ? Pattern : Pattern[..Pattern.AsSpan().IndexOfAny('*', '?')]);

    /// <summary>Gets the longest path that every match equals or lies below.</summary>
    internal string Scope => IsLiteral ? Pattern : LiteralDirectory;

    /// <summary>Compiles a pattern.</summary>
    /// <exception cref="DoozerBadPathException">The pattern is invalid.</exception>
    public static Glob Parse(string pattern) => TryParse(pattern, out var glob) ? glob : throw InvalidPattern(pattern);

    /// <summary>Compiles a pattern, or returns false if it is invalid.</summary>
    public static bool TryParse(string? pattern, [NotNullWhen(true)] out Glob? glob, int maxLength = DoozerPath.DefaultMaxLength)
    {
        glob = IsValid(pattern, maxLength) ? new Glob(pattern) : null;
        return glob is not null;
    }

    /// <summary>Determines whether the entire <paramref name="path"/> matches.</summary>
    public bool IsMatch(ReadOnlySpan<char> path)
    {
        if (IsLiteral)
        {
            return path.SequenceEqual(Pattern);
        }

        if (_isSubtree)
        {
            return path.StartsWith(Pattern.AsSpan(..^2)) && Ascii.IsValid(path);
        }

        Span<ulong> current = stackalloc ulong[_words];
        Span<ulong> next = stackalloc ulong[_words];
        Begin(current);
        foreach (var character in path)
        {
            if (character >= AsciiCount || !Step(character, current, next))
            {
                return false;
            }

            var swap = current;
            current = next;
            next = swap;
        }

        return IsFinal(current);
    }

    /// <summary>
    /// Determines whether every path that matches this pattern also matches one of the others. Returns false if the comparison
    /// would take too long.
    /// </summary>
    public bool IsCoveredBy(IReadOnlyList<Glob> others)
    {
        ArgumentNullException.ThrowIfNull(others);
        return IsLiteral
            ? others.Any(other => other.IsMatch(Pattern))
            : others.Any(IsBelow) || new GlobCover(this, others).IsCovered();
    }

    /// <summary>
    /// Determines whether the other pattern matches a whole subtree that contains this one. This common case needs no automaton.
    /// </summary>
    private bool IsBelow(Glob other) => other._isSubtree && Pattern.AsSpan().StartsWith(other.Pattern.AsSpan(..^2));

    /// <inheritdoc/>
    public override string ToString() => Pattern;

    /// <summary>Describes the invalid character or the empty name in a pattern, or returns null if it has neither.</summary>
    internal static string? DescribeNames(string pattern)
    {
        if (DoozerPath.FindBadCharacter(pattern, character => character == '/' || IsGlobCharacter(character)) is { } bad)
        {
            return $"the pattern contains {bad}; {DoozerPath.NameRule}, and the wildcards are ?, * and **";
        }

        var hasEmptyName = pattern is [_, .., '/'] || pattern.Contains("//", StringComparison.Ordinal);
        return hasEmptyName ? "the pattern has an empty name; remove any '//' and a trailing '/'" : null;
    }

    /// <summary>Adds the cause to a node's rejection of a pattern, whose text is fixed by the protocol.</summary>
    /// <returns>Any other message, and a rejection that already has its cause, unchanged.</returns>
    internal static string Explain(string message)
    {
        var isBare = message.StartsWith(RejectionPrefix, StringComparison.Ordinal)
            && !message.Contains("; the pattern ", StringComparison.Ordinal)
            && !message.EndsWith(" are allowed)", StringComparison.Ordinal);
        return isBare && DescribeNames(message[RejectionPrefix.Length..]) is { } cause ? $"{message}; {cause}" : message;
    }

    private static DoozerBadPathException InvalidPattern(string? pattern)
    {
        var rejection = RejectionPrefix + DoozerPath.Shorten(pattern ?? "");
        return new(DescribeNames(pattern ?? "") is { } cause ? $"{rejection}; {cause}" : rejection);
    }

    private static bool IsValid([NotNullWhen(true)] string? pattern, int maxLength)
    {
        if (string.IsNullOrEmpty(pattern) || pattern[0] != '/' || pattern.Length > maxLength)
        {
            return false;
        }

        for (var i = 1; i < pattern.Length; i++)
        {
            var slash = pattern[i] == '/';
            if (slash ? pattern[i - 1] == '/' || i == pattern.Length - 1 : !IsGlobCharacter(pattern[i]))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Gets the number of 64-bit words in the automaton's state set, or 0 for a literal.</summary>
    internal int StateWords => _words;

    /// <summary>Initializes the state set for the start of a path.</summary>
    internal void Begin(Span<ulong> states)
    {
        states[0] = 1;
        SkipStars(states);
    }

    /// <summary>Advances the state set by one ASCII character. Returns false if a match is no longer possible.</summary>
    internal bool Step(char character, ReadOnlySpan<ulong> current, Span<ulong> next)
    {
        if (!Move(character, current, next))
        {
            return false;
        }

        SkipStars(next);
        return true;
    }

    /// <summary>Determines whether the characters consumed so far are a match.</summary>
    internal bool IsFinal(ReadOnlySpan<ulong> states) => (states[_final >> 6] >> (_final & 63) & 1) != 0;

    private static bool IsGlobCharacter(char character) =>
        character is '*' or '?' || DoozerPath.IsNameCharacter(character);

    private static List<Token> Tokenize(string pattern)
    {
        var tokens = new List<Token>(pattern.Length);
        for (var i = 0; i < pattern.Length; i++)
        {
            if (pattern[i] != '*')
            {
                tokens.Add(pattern[i] == '?' ? new(TokenKind.OneCharacter, '?') : new(TokenKind.Literal, pattern[i]));
                continue;
            }

            // A run of stars becomes one state, because two or more stars match across names however long the run is. Star states
            // are therefore never adjacent, and skipping them takes only one step.
            var start = i;
            while (i + 1 < pattern.Length && pattern[i + 1] == '*')
            {
                i++;
            }

            tokens.Add(new(i > start ? TokenKind.AcrossNames : TokenKind.WithinName, '*'));
        }

        return tokens;
    }

    private void AddState(Token token, int state)
    {
        var word = state >> 6;
        var bit = 1UL << (state & 63);
        switch (token.Kind)
        {
            case TokenKind.Literal:
                _accepts[(token.Character * _words) + word] |= bit;
                break;
            case TokenKind.OneCharacter:
                for (var character = 0; character < AsciiCount; character++)
                {
                    _accepts[(character * _words) + word] |= character == '/' ? 0 : bit;
                }

                break;
            case TokenKind.WithinName:
                _staysName[word] |= bit;
                break;
            default:
                _staysAny[word] |= bit;
                break;
        }
    }

    private bool Move(char character, ReadOnlySpan<ulong> current, Span<ulong> next)
    {
        var accepts = _accepts.AsSpan(character * _words, _words);
        ulong carry = 0;
        ulong alive = 0;
        for (var word = 0; word < _words; word++)
        {
            var moving = current[word] & accepts[word];
            var staying = current[word] & (character == '/' ? _staysAny[word] : _staysAny[word] | _staysName[word]);
            next[word] = (moving << 1) | carry | staying;
            carry = moving >> 63;
            alive |= next[word];
        }

        return alive != 0;
    }

    private void SkipStars(Span<ulong> states)
    {
        ulong carry = 0;
        for (var word = 0; word < _words; word++)
        {
            var stars = states[word] & (_staysName[word] | _staysAny[word]);
            states[word] |= (stars << 1) | carry;
            carry = stars >> 63;
        }
    }

    private readonly record struct Token(TokenKind Kind, char Character);
}
