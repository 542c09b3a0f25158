namespace Orleans.Doozer.StateSerialization;

/// <summary>A reason why a value may not be read as it was written.</summary>
internal enum Risk
{
    /// <summary>The binder may reject a class that the JSON names.</summary>
    ClassName,

    /// <summary>A constructor gets no value for a parameter, and may throw.</summary>
    Constructor,

    /// <summary>Json.NET may be unable to create or fill a collection.</summary>
    Collection,

    /// <summary>A comparer is not stored, so only the class's code can restore it.</summary>
    Comparer,

    /// <summary>A converter writes a value without its class, which the declared type does not reveal either.</summary>
    UnnamedClass,

    /// <summary>The comparer of an initial value may merge items.</summary>
    MergedItems,

    /// <summary>A default value is omitted in a class that has no place for the list of such members.</summary>
    OmittedZero,

    /// <summary>A dictionary's key is stored as its text.</summary>
    Key,

    /// <summary>A field is not stored.</summary>
    Field,

    /// <summary>A collection is stored as its items, without its other members.</summary>
    CollectionMember,

    /// <summary>A type of .NET keeps its content where Json.NET cannot set it.</summary>
    OpaqueType,

    ReservedKey,
    LongInteger,
    Depth,
}

/// <summary>Something about a state that must still be true after a read.</summary>
/// <param name="Member">The innermost member that contains it, or null for the root.</param>
/// <param name="Risk">Why it may not be.</param>
/// <param name="Subject">The type, member or limit that a refusal names.</param>
/// <param name="Value">What must be equal, which a refusal never shows.</param>
internal readonly record struct Claim(StoredMember? Member, Risk Risk, object? Subject, object? Value = null)
{
    /// <summary>Gets a value indicating whether it depends only on the code, so that one proof lasts.</summary>
    public bool IsLasting =>
        Risk is Risk.ClassName or Risk.Constructor or Risk.Collection or Risk.Comparer or Risk.UnnamedClass or Risk.OmittedZero;

    /// <summary>Gets a value indicating whether any successful read proves it.</summary>
    public bool NeedsOnlyARead => Risk is Risk.ClassName or Risk.Constructor;

    public UnstorableStateException Refuse(Type root, Exception? cause = null)
    {
        var place = Member is null ? $"the state {root.Spell()}" : $"the member {Member}";
        return new($"{place} {Explain((Subject as Type)?.Spell() ?? $"{Subject}")}", cause);
    }

    private string Explain(string subject) => Risk switch
    {
        Risk.ClassName =>
            $"holds a {subject}, which cannot be read back; give that class and those that it contains [GenerateSerializer], "
                + "or use another type",
        Risk.Constructor =>
            $"holds a {subject}, whose constructor has a parameter that matches no stored member; name the parameter like "
                + "its member, or add a parameterless constructor",
        Risk.Collection =>
            $"holds a {subject}, which cannot be created from its items; use an array, a list, a set or a dictionary, or "
                + "give a class of your own [JsonObject]",
        Risk.Comparer =>
            $"holds a {subject} whose comparer would be lost; give the collection a member of its own, with an initial "
                + "value that has this comparer",
        Risk.UnnamedClass =>
            $"holds a {subject}, which is stored without its class; declare the member or its items with that type",
        Risk.MergedItems =>
            $"holds a {subject} with items that the comparer of its initial value would merge; use the same comparer for both",
        Risk.OmittedZero =>
            $"has the default value in {subject}, which would be read as its initial value; remove the initial value, or give "
                + "that member [JsonProperty(DefaultValueHandling = DefaultValueHandling.Include)]",
        Risk.Key =>
            $"has dictionary keys of type {subject}, which cannot be read from text; use strings as keys, or give that "
                + "type a TypeConverter",
        Risk.Field =>
            $"depends on the field {subject}, which is not stored; give the field an [Id], or [JsonIgnore] if it may be lost",
        Risk.CollectionMember =>
            $"would lose {subject}, because only the items of a collection are stored; keep the items in a member of an "
                + "ordinary class, or give that member [JsonIgnore]",
        Risk.OpaqueType =>
            $"holds a {subject}, whose content JSON cannot restore; use a string, an array, a list or a class of your own, "
                + "or give the member a JsonConverter or [JsonIgnore]",
        Risk.ReservedKey =>
            "has a dictionary whose first key is a name that Json.NET reserves; give its keys a prefix, so that none starts "
                + "with a dollar sign",
        Risk.LongInteger => $"holds an integer of more than {subject} digits, which Json.NET cannot read; store it as a string",
        _ =>
            $"is nested more than {subject} levels deep, or contains itself; keep a chain of objects in a list, or raise "
                + "MaxDepth in Orleans' JSON settings",
    };
}
