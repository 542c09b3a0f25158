namespace Orleans.Doozer;

/// <summary>
/// A record of SQL, Azure Table or Azure Blob that fits several grain IDs. Its methods are common answers for
/// <see cref="ProviderCopy.Identify"/>. Each returns null if it does not apply, so join them with <c>??</c>.
/// </summary>
/// <remarks>The copy cannot check an answer against the ID that your application uses. After a wrong one, the real grain has no
/// state.</remarks>
public sealed class AmbiguousRecord
{
    private readonly Func<GrainId, bool> _fits;
    private readonly Func<GrainId, bool> _hasOneSpelling;

    internal AmbiguousRecord(
        List<StateKey> candidates, byte[] bytes, Func<GrainId, bool> fits, Func<GrainId, bool> hasOneSpelling)
    {
        StateName = candidates[0].Name;
        Candidates = [.. candidates.Select(key => key.Grain).Distinct()];
        Bytes = bytes;
        _fits = fits;
        _hasOneSpelling = hasOneSpelling;
    }

    /// <summary>Gets the name of the state.</summary>
    public string StateName { get; }

    /// <summary>Gets an ID for each grain type that fits. A string key is only one of the possible spellings, and a generic type
    /// may lack its arguments.</summary>
    public IReadOnlyList<GrainId> Candidates { get; }

    /// <summary>Gets the state as its serializer wrote it.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    internal bool IsOfSql { get; init; }

    /// <summary>Gets the character that the provider has stored in place of a separator.</summary>
    internal char StoredSeparator { get; init; } = '_';

    internal bool HasOneType => Candidates.All(grain => grain.Type == Candidates[0].Type);

    /// <summary>Determines whether a grain declares this state, and reads this record.</summary>
    public bool Fits(GrainId grain) => _fits(grain);

    /// <summary>Chooses a grain type, such as <c>wallet</c> or <c>box`1[[int]]</c>, if the key has only one spelling.</summary>
    public GrainId? OfType(string grainType) =>
        Choose(grainType, key => key) is { } grain && _hasOneSpelling(grain) ? grain : null;

    /// <summary>Chooses a string key that has only decimal digits.</summary>
    /// <param name="grainType">The grain type, such as <c>cart</c>.</param>
    /// <param name="digits">The length to which the application pads its keys. By default, they have no leading zeros.</param>
    public GrainId? AsNumber(string grainType, int digits = 1) =>
        SpellNumber(grainType, char.IsAsciiDigit, number => number.PadLeft(digits, '0'));

    /// <summary>Chooses a hexadecimal key in lowercase: a GUID of 32 digits, or a number without leading zeros.</summary>
    public GrainId? AsLowercase(string grainType) =>
        SpellNumber(grainType, char.IsAsciiHexDigit, number => number.ToLowerInvariant());

    /// <summary>Chooses a hexadecimal key in uppercase: a GUID of 32 digits, or a number.</summary>
    /// <param name="grainType">The grain type, such as <c>cart</c>.</param>
    /// <param name="digits">The length to which the application pads its keys. By default, they have no leading zeros.</param>
    public GrainId? AsUppercase(string grainType, int digits = 1) =>
        SpellNumber(grainType, char.IsAsciiHexDigit, number => number.ToUpperInvariant().PadLeft(digits, '0'));

    /// <summary>Chooses the key that a JSON state contains as a string.</summary>
    /// <param name="grainType">The grain type, such as <c>cart</c>.</param>
    /// <param name="path">The name of the property, after those of the objects that contain it.</param>
    public GrainId? FromState(string grainType, params string[] path)
    {
        ArgumentNullException.ThrowIfNull(path);
        var key = StateTexts.Read(Bytes).Find(text => text.Path.SequenceEqual(path))?.Value;
        return Spell(grainType, _ => key);
    }

    /// <summary>Chooses the only one of some keys that fits. For many keys, use <see cref="ProviderCopy.ExtraGrains"/>.</summary>
    public GrainId? AsOneOf(string grainType, params IEnumerable<string> keys) =>
        keys.Distinct().Select(key => GrainId.Create(grainType, key)).Where(Fits).ToList() is [var only] ? only : null;

    /// <summary>Chooses the key in which each underscore of an Azure Table row, or each slash of a blob's key, stands for the
    /// same character.</summary>
    public GrainId? WithSeparator(string grainType, char separator) => Spell(grainType, key =>
        key.Contains(StoredSeparator, StringComparison.Ordinal) ? key.Replace(StoredSeparator, separator) : null);

    /// <summary>Chooses the subscriptions of a stream in Azure Table whose key has none of <c>/ \ # ?</c>.</summary>
    public GrainId? AsStream(string provider, string streamNamespace)
    {
        var prefix = $"{provider}/{streamNamespace}/";
        return Choose(
            DeclaredStates.StreamType,
            key => key.Length > prefix.Length ? prefix + key[prefix.Length..].Replace('/', '_') : null);
    }

    private GrainId? SpellNumber(string type, Func<char, bool> isDigit, Func<string, string> spell) => Spell(type, key =>
    {
        // SQL keeps the text after a plus sign as it is.
        var number = IsOfSql ? key.Split('+')[0] : key;
        return number.Length > 0 && number.All(isDigit) ? spell(number) + key[number.Length..] : null;
    });

    // A rule for the spelling says nothing about the type, and would take the records of every other class.
    private GrainId? Spell(string grainType, Func<string, string?> spell) => HasOneType ? Choose(grainType, spell) : null;

    private GrainId? Choose(string grainType, Func<string, string?> spell)
    {
        ArgumentException.ThrowIfNullOrEmpty(grainType);
        var name = DeclaredStates.WithoutArguments(grainType);
        var keys = Candidates.Where(grain => DeclaredStates.WithoutArguments(grain.Type.ToString()) == name)
            .Select(grain => spell(grain.Key.ToString()));
        return AsOneOf(grainType, keys.OfType<string>());
    }
}
