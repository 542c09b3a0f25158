namespace Orleans.Doozer;

/// <summary>Marks a factory of persistent states that keeps the names and storages which a grain class declares.</summary>
internal interface IUnchangedStateFactory;
